package io.keplerfs.node.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.Bucket;
import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.KeplerProvider;
import io.keplerfs.node.Gateways;
import io.keplerfs.node.NodeProvider;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Runs kepler-impl as an application does that has none of the optional libraries. */
class OptionalLibraryTest {
    private static KeplerProvider bare;

    private final Logger logger = (Logger) LoggerFactory.getLogger(Gateways.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        bare = (KeplerProvider) new WithoutOptionalLibraries()
                .loadClass(NodeProvider.class.getName())
                .getConstructor()
                .newInstance();
    }

    @BeforeEach
    void listen() {
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(log);
    }

    @Test
    void withoutNettyANodeStoresFiles() throws IOException {
        try (KeplerNode node = start(KeplerOptions.NO_HTTP)) {
            Bucket bucket = node.cluster().createBucket("reports");
            bucket.put("a", "hello".getBytes(UTF_8));

            assertThat(bucket.get("a")).asString(UTF_8).isEqualTo("hello");
            assertThat(node.httpUri()).isEmpty();
            assertThat(node.measures()).anyMatch(measure -> measure.name().equals("kepler_ready"));
            assertThat(warnings()).isEmpty();
        }
    }

    @Test
    void aNodeThatWantsS3DoesNotStartWithoutNetty() {
        KeplerOptions options = KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .s3(s3 -> s3.withPort(0))
                .build();

        assertThatThrownBy(() -> bare.start(options)).hasMessageContainingAll("S3", "io.netty:netty-codec-http");
    }

    @Test
    void aNodeThatWantsTheGatewayDoesNotStartWithoutNetty() {
        assertThatThrownBy(() -> start(0)).hasMessageContainingAll("HTTP gateway", "io.netty:netty-codec-http");
    }

    @Test
    void withoutOkHttpTheRemoteClientNamesItsDependency() {
        List<URI> gateways = List.of(URI.create("http://127.0.0.1:1"));

        assertThatIllegalStateException()
                .isThrownBy(() -> bare.connect(gateways, Credentials.from(Map.of())))
                .withMessageContaining("com.squareup.okhttp3:okhttp-jvm");
    }

    @Test
    void aNodeThatWantsTheCredentialsOfARoleDoesNotStartWithoutTheAwsSdk() {
        KeplerOptions options = KeplerOptions.inMemory("a", bare.inMemoryNetwork())
                .targets(List.of(Target.s3WithAwsCredentials("offsite", "http://127.0.0.1:1")))
                .build();

        assertThatThrownBy(() -> bare.start(options)).hasMessageContainingAll("offsite", "software.amazon.awssdk:auth");
    }

    private static KeplerNode start(int httpPort) throws IOException {
        return bare.start(KeplerOptions.inMemory("bare", bare.inMemoryNetwork())
                .httpPort(httpPort)
                .build());
    }

    private List<String> warnings() {
        return log.list.stream()
                .filter(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    /** Loads the classes of kepler-impl anew. It shares all others with the test, except those that it hides. */
    private static final class WithoutOptionalLibraries extends URLClassLoader {
        WithoutOptionalLibraries() {
            super(
                    new URL[] {
                        NodeProvider.class.getProtectionDomain().getCodeSource().getLocation()
                    },
                    NodeProvider.class.getClassLoader());
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (Stream.of(
                            "io.netty.",
                            "okhttp3.",
                            "okio.",
                            "kotlin.",
                            "io.micrometer.",
                            "org.springframework.",
                            "software.amazon.")
                    .anyMatch(name::startsWith)) {
                throw new ClassNotFoundException(name);
            }
            if (findResource(name.replace('.', '/') + ".class") == null) {
                return super.loadClass(name, resolve);
            }
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                return loaded == null ? findClass(name) : loaded;
            }
        }
    }
}
