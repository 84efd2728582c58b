package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.keplerfs.KeplerCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.TypeConverter;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.core.io.Resource;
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

    @Test
    void quotesBlanksAndMarksAroundALocationDoNotCount() {
        Applications.inMemory().withPropertyValues("kepler.buckets=files").run(context -> {
            TypeConverter converter = context.getBeanFactory().getTypeConverter();
            Path root = converter.convertIfNecessary("kepler:files/a b/", Path.class);
            for (String form : List.of(
                    "\"%s\"",
                    "'%s'", "\u201c%s\u201d", " %s\t", "%s\r", "\ufeff%s", "\u00a0\"%s\" \r\n", "%s  # was /mnt")) {
                assertThat(converter.convertIfNecessary(form.formatted("kepler:files/a b/"), Path.class))
                        .as(form)
                        .isEqualTo(root);
            }
            for (String form : List.of("\"%s\"", "'%s'", "\u201c%s\u201d", "\ufeff%s", "\u00a0\"%s\" \r\n")) {
                assertThat(converter
                                .convertIfNecessary(form.formatted("KEPLER:files/a b"), Resource.class)
                                .getDescription())
                        .as(form)
                        .isEqualTo("kepler:files/a b");
            }
            assertThat(context.getResource("\"kepler:files/public\"/").getDescription())
                    .isEqualTo("kepler:files/public/");
            assertThatThrownBy(() -> converter.convertIfNecessary("\"kepler:files/", Path.class))
                    .hasStackTraceContaining("quotes");
        });
    }

    static class Reader {
        Reader(@Value("kepler:files/") Path root) {}
    }

    @Test
    void aMissingBucketIsReportedAndTheApplicationStarts() {
        Logger log = (Logger) LoggerFactory.getLogger(BucketCheck.class);
        BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                lines.add(line.getFormattedMessage());
            }
        };
        appender.start();
        log.addAppender(appender);
        try {
            Applications.inMemory().withUserConfiguration(Reader.class).run(context -> {
                assertThat(context).hasNotFailed();
                assertThat(lines.poll(30, TimeUnit.SECONDS)).contains("which does not exist");
            });
        } finally {
            log.detachAppender(appender);
        }
    }
}
