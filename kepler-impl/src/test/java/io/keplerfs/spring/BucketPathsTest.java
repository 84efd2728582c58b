package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.core.io.UrlResource;

class BucketPathsTest {
    @ConfigurationProperties("storage")
    record Storage(Path root, Path local) {}

    @EnableConfigurationProperties(Storage.class)
    static class Application {
        final Path root;
        final Path asInCommands;

        Application(@Value("${storage.root}") Path root, @Value("kepler://files/my uploads") Path asInCommands)
                throws IOException {
            this.root = Files.createDirectories(root);
            this.asInCommands = asInCommands;
        }
    }

    @Test
    void aPropertyOfTheTypePathCanNameABucket() {
        AtomicReference<Path> kept = new AtomicReference<>();
        Applications.inMemory()
                .withUserConfiguration(Application.class)
                .withPropertyValues(
                        "kepler.buckets=files", "storage.root=kepler:files/my uploads", "storage.local=/mnt/a")
                .run(context -> {
                    Path root = context.getBean(Storage.class).root();
                    kept.set(root);
                    Path file = Files.writeString(root.resolve("a"), "hello");

                    assertThat(context.getBean(KeplerCluster.class)
                                    .bucket("files")
                                    .get("my uploads/a"))
                            .asString()
                            .isEqualTo("hello");
                    assertThat(new UrlResource(file.toUri()).getInputStream()).hasContent("hello");
                    assertThat(context.getBean(Application.class).root).isEqualTo(root);
                    assertThat(context.getBean(Application.class).asInCommands).isEqualTo(root);
                    assertThat(context.getBean(Storage.class).local()).isEqualTo(Path.of("/mnt/a"));
                });

        assertThat(kept.get().getFileSystem().isOpen()).isFalse();
    }

    @Test
    void aBadBucketNameStopsTheStart() {
        Applications.inMemory()
                .withUserConfiguration(Application.class)
                .withPropertyValues("storage.root=kepler:My_Files/a")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("is not a bucket name"));
    }
}
