package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.jdbc.UploadSweeper;
import java.io.InputStream;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.OverridingClassLoader;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/**
 * Starts applications that lack modules of Spring. Spring Boot's FilteredClassLoader hides classes only from conditions. This test loads
 * Spring and this package anew, so that linking and reflection miss them too.
 */
@Tag("long")
class MissingModulesTest {
    @ParameterizedTest
    @ValueSource(strings = {"transaction|dao|jdbc|orm", "web|http|jdbc|orm", "web|http|transaction|dao|jdbc|orm"})
    void anApplicationStoresAndDeletesWithout(String packages) throws Exception {
        ClassLoader loader = new OverridingClassLoader(getClass().getClassLoader()) {
            @Override
            protected boolean isEligibleForOverriding(String name) {
                return name.startsWith("org.springframework.") || name.startsWith("io.keplerfs.spring.");
            }

            @Override
            protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.matches("org\\.springframework\\.(" + packages + ")\\..*")) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            loader.loadClass(Host.class.getName())
                    .asSubclass(Runnable.class)
                    .getConstructor()
                    .newInstance()
                    .run();
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    public static final class Host implements Runnable {
        @Override
        public void run() {
            Applications.inMemory()
                    .withPropertyValues("kepler.buckets=files")
                    .withBean(Worker.class)
                    .run(context -> {
                        KeplerTemplate kepler = ClassUtils.isPresent("org.springframework.http.ResponseEntity", null)
                                ? context.getBean(KeplerTemplate.class)
                                : context.getBean(Worker.class).kepler;
                        Bucket files = kepler.bucket("files");
                        String key = kepler.storeStream(files, "", "a", null, InputStream.nullInputStream())
                                .key();
                        assertThat(files.exists(key)).isTrue();
                        try (UploadSweeper sweeper = UploadSweeper.of(
                                        context.getBean(KeplerCluster.class), "files", () -> Stream.of("other"))
                                .withAfter(Duration.ofSeconds(1))) {
                            sweeper.start();
                            if (ClassUtils.isPresent("org.springframework.transaction.TransactionStatus", null)) {
                                InTransaction.delete(kepler, files, key);
                            } else {
                                kepler.deleteAfterCommit(files, key);
                            }
                            await().until(() -> !files.exists(key));
                        }
                    });
        }
    }

    static final class Worker {
        final KeplerTemplate kepler;

        Worker(KeplerCluster cluster) {
            kepler = new KeplerTemplate(cluster);
        }
    }

    private static final class InTransaction {
        static void delete(KeplerTemplate kepler, Bucket files, String key) {
            new TransactionTemplate(new EmptyTransactions()).executeWithoutResult(status -> {
                kepler.deleteAfterCommit(files, key);
                assertThat(files.list("")).hasSize(1);
            });
        }
    }
}
