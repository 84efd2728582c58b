package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.SpringProperties;

/** The run in which Spring builds a class archive or an AOT cache. */
class TrainingRunTest {
    private static final String EXIT = "spring.context.exit";

    @Test
    void itLeavesNoFileAndNeedsNoSeedButServesTheBeans(@TempDir Path image) {
        // Spring reads the property at its first refresh. After that, it no longer halts this JVM.
        new ApplicationContextRunner().run(context -> assertThat(context).hasNotFailed());
        SpringProperties.setProperty(EXIT, "onRefresh");
        try {
            Applications.plain()
                    .withPropertyValues(
                            "kepler.data-directory=" + image.resolve("kepler"),
                            "kepler.label=app",
                            "kepler.gossip-port=0",
                            "kepler.transfer-port=0",
                            "kepler.expected-nodes=2")
                    .run(context -> {
                        assertThat(image).isEmptyDirectory();
                        assertThat(context.getBean(KeplerCluster.class)
                                        .createBucket("files")
                                        .put("a", new byte[1])
                                        .sizeBytes())
                                .isEqualTo(1);
                    });
        } finally {
            SpringProperties.setProperty(EXIT, null);
        }
    }
}
