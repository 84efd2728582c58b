package io.keplerfs.node.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.KeplerProvider;
import io.keplerfs.gateway.web.NettyTrial;
import io.keplerfs.node.NodeProvider;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A class that is missing stands in for a jar of another version. {@code .ci/user-projects} has real mixes. */
class LibraryFamilyTest {
    /** A trial that ended early with another exception would pass every mix. */
    @Test
    void theTrialsRunToTheirEnd() throws Exception {
        NettyTrial.run(false);
        assertThat(OkHttpTrial.run()).isEqualTo("ok");
    }

    @Test
    void onlyALinkageErrorRefusesAMixAndTheMessageNamesTheJars() {
        LibraryFamily.SLF4J.check("KeplerFS", () -> {
            throw new IOException("the trial is outdated");
        });
        LibraryFamily.SLF4J.check("KeplerFS", () -> {
            throw new NoClassDefFoundError("java/sql/Driver");
        });

        assertThatIllegalStateException()
                .isThrownBy(() -> LibraryFamily.SLF4J.check("KeplerFS", () -> {
                    throw new IllegalStateException(new NoSuchMethodError("Appender.start"));
                }))
                .withMessageMatching(
                        "KeplerFS cannot start.*: slf4j-api-2.*jar, logback-classic-1.*jar, logback-core-1.*jar"
                                + " \\(java.lang.NoSuchMethodError: Appender.start\\). Use .*");
    }

    @Test
    @Tag("long")
    void mixedNettyStopsOnlyANodeThatHasAskedForAPort() throws Exception {
        try (URLClassLoader loader = lacking("io.netty.handler.codec.CodecOutputList")) {
            KeplerProvider provider = providerOf(loader);

            for (KeplerOptions.Builder wanted : List.of(
                    options(provider).s3(s3 -> s3.withPort(0)),
                    options(provider).httpPort(3000))) {
                assertThatIllegalStateException()
                        .isThrownBy(() -> provider.start(wanted.build()).close())
                        .withMessageContainingAll(
                                "netty-buffer-4.", "netty-codec-http-4.", "CodecOutputList", "io.netty:netty-bom");
            }
            try (KeplerNode node = provider.start(options(provider).httpPort(0).build())) {
                assertThat(node.httpUri()).isEmpty();
            }
        }
    }

    @Test
    @Tag("long")
    void nettyLoadsWhileTheStoreOpensAndAFailedStartWaitsForIt() throws Exception {
        CompletableFuture<Thread> trial = new CompletableFuture<>();
        Consumer<String> findTrial = name -> {
            if (name.equals(NettyTrial.class.getName())) {
                trial.complete(Thread.currentThread());
            }
        };
        try (URLClassLoader loader = lacking("", findTrial)) {
            KeplerProvider provider = providerOf(loader);
            KeplerOptions failing = options(provider)
                    .httpPort(0)
                    .wrapStore(store -> {
                        trial.orTimeout(1, TimeUnit.MINUTES).join();
                        throw new IllegalStateException("no store");
                    })
                    .build();

            assertThatIllegalStateException()
                    .isThrownBy(() -> provider.start(failing))
                    .withMessage("no store");

            assertThat(trial.join().isAlive()).isFalse();
        }
    }

    @Test
    @Tag("long")
    void aMixedOkioStopsTheClientBeforeItsFirstCall() throws Exception {
        try (URLClassLoader loader = lacking("okio.RealBufferedSink")) {
            KeplerProvider provider = providerOf(loader);

            assertThatIllegalStateException()
                    .isThrownBy(() -> provider.connect(List.of(URI.create("http://127.0.0.1:1")), Credentials.NONE))
                    .withMessageContainingAll("okhttp-jvm-5.", "okio-jvm-3.", "kotlin-stdlib-", "RealBufferedSink");
        }
    }

    private static KeplerOptions.Builder options(KeplerProvider provider) {
        return KeplerOptions.inMemory("a", provider.inMemoryNetwork());
    }

    private static KeplerProvider providerOf(ClassLoader loader) throws ReflectiveOperationException {
        return (KeplerProvider)
                loader.loadClass(NodeProvider.class.getName()).getConstructor().newInstance();
    }

    /** Loads kepler-impl and its optional libraries anew. */
    private static URLClassLoader lacking(String hidden) throws IOException {
        return lacking(hidden, name -> {});
    }

    private static URLClassLoader lacking(String hidden, Consumer<String> beforeLoad) throws IOException {
        List<URL> path = new ArrayList<>();
        path.add(NodeProvider.class.getProtectionDomain().getCodeSource().getLocation());
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (Stream.of("netty-", "okhttp-", "okio-").anyMatch(entry::contains)) {
                path.add(Path.of(entry).toUri().toURL());
            }
        }
        return new URLClassLoader(path.toArray(URL[]::new), NodeProvider.class.getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                beforeLoad.accept(name);
                if (name.equals(hidden)) {
                    throw new ClassNotFoundException(name);
                } else if (findResource(name.replace('.', '/') + ".class") == null) {
                    return super.loadClass(name, resolve);
                }
                synchronized (getClassLoadingLock(name)) {
                    Class<?> loaded = findLoadedClass(name);
                    return loaded == null ? findClass(name) : loaded;
                }
            }
        };
    }
}
