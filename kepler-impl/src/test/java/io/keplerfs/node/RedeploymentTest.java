package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.TlsFiles;
import io.keplerfs.base.net.OpenSsl;
import io.keplerfs.jdbc.KeplerOutbox;
import io.keplerfs.micrometer.KeplerMeters;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.spring.KeplerAutoConfiguration;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import jdk.jfr.Recording;
import org.awaitility.Awaitility;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Runs an application in a class loader of its own, as a servlet container does. After it has closed all, nothing holds that loader. */
@Tag("long")
class RedeploymentTest {
    @TempDir
    Path directory;

    /** Takes a minute, after which the idle threads of OkHttp and of the JDK end. */
    @Test
    @Timeout(300)
    void theClassLoaderOfAnApplicationIsCollected() throws Exception {
        TlsFiles tls = new OpenSsl(directory).issue("IP:127.0.0.1");
        Files.copy(tls.certificate(), directory.resolve("tls.crt"));
        Files.copy(tls.key(), directory.resolve("tls.key"));
        Process plain = start("runNode");
        Process whole = start("runAll");
        try {
            assertSucceeds(plain, "runNode");
            assertSucceeds(whole, "runAll");
        } finally {
            plain.destroyForcibly();
            whole.destroyForcibly();
        }
    }

    private Process start(String method) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-XX:SoftRefLRUPolicyMSPerMB=0",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Container.class.getName(),
                        method,
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(method).toFile())
                .start();
    }

    private void assertSucceeds(Process container, String method) throws Exception {
        int exitCode = container.waitFor();
        assertThat(exitCode).as(Files.readString(directory.resolve(method))).isZero();
    }

    /** Its thread outlives the application. Libraries hold on in one way without a recording, and in another way with one. */
    static final class Container {
        public static void main(String[] arguments) throws Exception {
            if (arguments[0].equals("runAll")) {
                Recording recording = new Recording();
                recording.enable("io.keplerfs.Put");
                recording.start();
            }
            awaitCollection(deploy(arguments[0], Path.of(arguments[1])));
        }

        private static void awaitCollection(WeakReference<ClassLoader> loader) throws Exception {
            // Java 17 remembers the last record whose methods it has linked (JDK-8078641). The next deployment
            // displaces it.
            try (URLClassLoader next = newLoader()) {
                next.loadClass(Next.class.getName()).getMethod("link").invoke(null);
            }
            Awaitility.await("the collection of the class loader")
                    .pollInterval(Duration.ofSeconds(3))
                    .atMost(Duration.ofSeconds(120))
                    .until(() -> {
                        System.gc();
                        return loader.refersTo(null);
                    });
        }

        private static URLClassLoader newLoader() throws IOException {
            List<URL> path = new ArrayList<>();
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
                path.add(Path.of(entry).toUri().toURL());
            }
            return new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        }

        private static WeakReference<ClassLoader> deploy(String method, Path directory) throws Exception {
            ClassLoader own = Thread.currentThread().getContextClassLoader();
            try (var loader = newLoader()) {
                Thread.currentThread().setContextClassLoader(loader);
                loader.loadClass(Application.class.getName())
                        .getMethod(method, Path.class)
                        .invoke(null, directory);
                return new WeakReference<>(loader);
            } finally {
                Thread.currentThread().setContextClassLoader(own);
            }
        }
    }

    public record Next(String name) {
        public static String link() {
            Next next = new Next("a");
            return next + " " + next.hashCode() + " " + next.equals(new Next("b"));
        }
    }

    public static final class Application {
        private static final byte[] CONTENT = new byte[1 << 20];

        private Application() {}

        public static void runNode(Path directory) throws Exception {
            try (KeplerNode node = KeplerNode.start(KeplerOptions.local("a", directory.resolve("plain"))
                    .httpPort(0)
                    .gossipPort(0)
                    .fsync(false)
                    .build())) {
                node.cluster().createBucket("files").put("embedded", CONTENT);
            }
        }

        public static void runAll(Path directory) throws Exception {
            Path certificate = directory.resolve("tls.crt");
            KeplerOptions options = KeplerOptions.local("a", directory.resolve("data"))
                    .fsync(false)
                    .httpPort(0)
                    .httpTls(certificate, directory.resolve("tls.key"))
                    .s3(s3 -> s3.withPort(0))
                    .build();
            try (KeplerNode node = KeplerNode.start(options);
                    KeplerMeters meters = new KeplerMeters(node)) {
                meters.bindTo(new SimpleMeterRegistry());
                Bucket bucket = node.cluster().createBucket("files");
                bucket.put("embedded", CONTENT);
                try (KeplerCluster remote = KeplerCluster.connect(
                        node.httpUri().orElseThrow().toString(), Credentials.NONE.trusting(certificate))) {
                    remote.bucket("files").put("remote", remote.bucket("files").get("embedded"));
                }
                try (FileSystem files = KeplerFileSystems.of(bucket)) {
                    Files.write(files.getPath("/nio"), Files.readAllBytes(files.getPath("/remote")));
                }
                useOutbox(node.cluster(), bucket);
            }
            useSpring(directory.resolve("spring"));
        }

        private static void useOutbox(KeplerCluster cluster, Bucket bucket) throws Exception {
            JdbcDataSource database = new JdbcDataSource();
            database.setURL("jdbc:h2:mem:outbox;DB_CLOSE_ON_EXIT=FALSE");
            try (Connection connection = database.getConnection()) {
                KeplerOutbox.createTable(database);
                try (KeplerOutbox outbox = KeplerOutbox.start(database, cluster)) {
                    connection.setAutoCommit(false);
                    outbox.put(connection, bucket, "outbox", new ByteArrayInputStream(CONTENT));
                    connection.commit();
                    outbox.flush();
                }
            }
            org.h2.Driver.unload(); // the application's own driver
        }

        private static void useSpring(Path data) {
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(KeplerAutoConfiguration.class))
                    .withPropertyValues(
                            "kepler.data-directory=" + data, "kepler.gossip-port=0", "kepler.transfer-port=0")
                    .run(application -> application
                            .getBean("keplerHealthIndicator", HealthIndicator.class)
                            .health());
        }
    }
}
