package io.keplerfs.examples.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests three instances that know only their database, and differ only in their directories. */
class ThreeAlbumsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

    @TempDir
    Path home;

    @AfterEach
    void stop() {
        instances.forEach(ConfigurableApplicationContext::close);
    }

    private AlbumClient start(String directory) {
        ConfigurableApplicationContext instance = SpringApplication.run(
                AlbumApplication.class,
                "--spring.profiles.active=database",
                "--spring.datasource.url=jdbc:h2:mem:albums",
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--kepler.data-directory=" + home.resolve(directory));
        instances.add(instance);
        int port = instance.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
        return new AlbumClient("127.0.0.1", port, PATIENCE);
    }

    @Test
    void theyShareAPicture() throws Exception {
        List<AlbumClient> albums = List.of(start("a"), start("b"), start("c"));
        for (AlbumClient album : albums) {
            await().atMost(PATIENCE)
                    .until(() -> album.get("/actuator/health/readiness").statusCode() == 200);
        }
        byte[] content = AlbumClient.picture("png", 200, 1);

        String path = albums.get(0)
                .upload("shared.png", content)
                .headers()
                .firstValue("Location")
                .orElseThrow();

        for (AlbumClient album : albums) {
            assertThat(album.get(path).body()).isEqualTo(content);
        }
    }
}
