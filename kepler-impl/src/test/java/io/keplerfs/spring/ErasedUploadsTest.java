package io.keplerfs.spring;

import static io.keplerfs.spring.Applications.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.backend.disk.DiskFixture;
import io.keplerfs.backend.disk.LogFixture;
import io.keplerfs.jdbc.UploadSweeper;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Follows a request to erase a person's files from the call to the bytes in the data directories of three instances. */
@Tag("long")
class ErasedUploadsTest {
    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate sql = new JdbcTemplate(database);
    private final TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(database));

    @TempDir
    private Path home;

    private ApplicationContextRunner instance(String label) {
        return Applications.plain()
                .withBean(
                        KeplerOptionsCustomizer.class,
                        () -> node -> node.transport(network::newTransport).membership(network::newMembership))
                .withBean(DataSource.class, () -> database)
                .withPropertyValues(
                        "kepler.label=" + label,
                        "kepler.data-directory=" + home.resolve(label),
                        "kepler.buckets=files",
                        "kepler.collect-after=1s",
                        "kepler.trash-retention=1s",
                        "kepler.uploads.documents.path=files/documents/",
                        "kepler.uploads.documents.keys=SELECT file_key FROM document",
                        "kepler.uploads.documents.after=1s");
    }

    @Test
    void noDirectoryKeepsTheContentOrTheNameOfAnErasedUpload() {
        sql.execute("CREATE TABLE document (file_key VARCHAR(255))");
        String seeds = "kepler.seeds=127.0.0.1:4000";
        instance("a")
                .run(a -> instance("b")
                        .withPropertyValues(seeds)
                        .run(b -> instance("c").withPropertyValues(seeds).run(this::erase)));
    }

    private void erase(ApplicationContext context) throws IOException {
        ClusterAdmin admin = ClusterAdmin.of(context.getBean(KeplerNode.class).cluster());
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> admin.views().status().settled()
                        && admin.views().status().members().size() == 3);
        KeplerTemplate kepler = context.getBean(KeplerTemplate.class);
        List<String> kept = upload(kepler, "documents/7/", "stays", 1_000);
        List<String> erased = new ArrayList<>(upload(kepler, "documents/42/", "small", 50_000));
        erased.addAll(upload(kepler, "documents/42/", "large", 3_000_000));
        for (String label : List.of("a", "b", "c")) {
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> found(home.resolve(label), erased).equals(erased));
        }

        transaction.executeWithoutResult(status -> {
            sql.update("DELETE FROM document WHERE file_key LIKE 'documents/42/%'");
            kepler.erase(kepler.bucket("files"), "documents/42/");
        });

        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> context.getBean(UploadSweeper.class).sweep().openErasures() == 0);
        await().atMost(PATIENCE.multipliedBy(2))
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(found(home, erased)).isEmpty());
        assertThat(found(home, kept)).isEqualTo(kept);
    }

    /** Returns what a search of the disks finds of the upload and of its variant. */
    private List<String> upload(KeplerTemplate kepler, String folder, String word, int size) throws IOException {
        byte[] mark = ("passport-" + word).getBytes(UTF_8);
        byte[] content = DiskFixture.randomBytes(size, size);
        System.arraycopy(mark, 0, content, 0, mark.length);
        String name = "person-" + word;
        String key = kepler.storeStream(
                        kepler.bucket("files"), folder, name + ".png", null, new ByteArrayInputStream(content))
                .key();
        sql.update("INSERT INTO document VALUES (?)", key);
        var unused = kepler.variant(
                kepler.bucket("files"), key, "thumb", (in, out) -> out.write(("portrait-" + word).getBytes(UTF_8)));
        return List.of("passport-" + word, name, "portrait-" + word);
    }

    private static List<String> found(Path directory, List<String> marks) throws IOException {
        return marks.stream().filter(LogFixture.bytesIn(directory)::contains).toList();
    }
}
