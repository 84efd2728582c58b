package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Streams;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Moves the files of three rows into a node in memory. {@link FileMoveIT} has several processes. */
@Tag("long")
class FileMoveTest {
    private static final FileMove.Source FOUR_BYTES = row -> new ByteArrayResource(new byte[4]);

    private final DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000");
    private final JdbcTemplate sql = new JdbcTemplate(database);
    private final InMemoryNetwork network = InMemoryNetwork.create();

    @BeforeEach
    void fill() {
        sql.execute("CREATE TABLE pet (id INT PRIMARY KEY, name VARCHAR, size INT, photo VARCHAR)");
        sql.execute("INSERT INTO pet (id, name, size) VALUES (1, 'a.png', 4), (2, 'b.txt', 4), (3, 'c.pdf', 4)");
    }

    private static FileMove move(DataSource database, FileMove.Source content) {
        return FileMove.of(database, "files/pets/", "pet.photo", content)
                .withColumns("name AS file_name", "size AS file_size");
    }

    private ApplicationContextRunner application(FileMove move) {
        return Applications.inMemory(network)
                .withBean(DataSource.class, () -> database)
                .withBean("photos", FileMove.class, () -> move)
                .withPropertyValues(
                        "kepler.buckets=files",
                        "kepler.uploads.pets.path=files/pets/",
                        "kepler.uploads.pets.keys=SELECT photo FROM pet");
    }

    static void awaitHealth(ApplicationContext context, String... texts) {
        HealthIndicator health = context.getBean("keplerHealthIndicator", HealthIndicator.class);
        await().atMost(Applications.PATIENCE.multipliedBy(2))
                .untilAsserted(() -> assertThat(
                                String.valueOf(health.health().getDetails().get("moves")))
                        .contains(texts));
    }

    private static Bucket files(ApplicationContext context) {
        return context.getBean(KeplerCluster.class).bucket("files");
    }

    private static List<String> storedKeys(ApplicationContext context) throws Exception {
        return Streams.stream(files(context).list("")).map(FileInfo::key).toList();
    }

    private List<String> keysOfRows() {
        return sql.queryForList("SELECT photo FROM pet WHERE photo IS NOT NULL ORDER BY id", String.class);
    }

    @Test
    @Tag("gate")
    void aMissingAndAShortFileShowInHealthAndMoveOnceTheyAreWhole(@TempDir Path old) throws Exception {
        Files.writeString(old.resolve("b.txt"), "bb");
        Files.writeString(old.resolve("c.pdf"), "cccc");
        FileMove.Source inDirectory = row -> new FileSystemResource(old.resolve("" + row.get("file_name")));

        application(move(database, inDirectory)).run(context -> {
            awaitHealth(context, "photos=", "remaining=2, moved=1, failed=2", "IOException");
            Files.writeString(old.resolve("a.png"), "aaaa");
            Files.writeString(old.resolve("b.txt"), "bbbb");
            awaitHealth(context, "{state=done, remaining=0, moved=3, failed=0, conflicts=0");

            assertThat(storedKeys(context)).containsExactlyInAnyOrderElementsOf(keysOfRows());
            String key = keysOfRows().get(1);
            assertThat(files(context).get(key)).asString(UTF_8).isEqualTo("bbbb");
            FileInfo file = files(context).find(key).orElseThrow();
            assertThat(file.contentType()).isEqualTo("text/plain");
            assertThat(file.metadata()).containsValue("b.txt");
        });
    }

    @Configuration
    @ImportAutoConfiguration(KeplerAutoConfiguration.class)
    static class MovingApplication {
        @Bean
        DataSource database() {
            return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID());
        }

        @Bean
        FileMove photos(DataSource database) {
            return move(database, FOUR_BYTES);
        }
    }

    @SpringBootTest(
            classes = MovingApplication.class,
            webEnvironment = SpringBootTest.WebEnvironment.NONE,
            properties = {
                "kepler.buckets=files",
                "kepler.uploads.pets.path=files/pets/",
                "kepler.uploads.pets.keys=SELECT 'pets/a' WHERE 1 = 0"
            })
    static class ApplicationTest {}

    @Test
    @Tag("gate")
    void theNodeOfASpringTestMovesNothing() {
        TestContext test = new TestContextManager(ApplicationTest.class).getTestContext();
        try {
            assertThat(test.getApplicationContext().getBean(FileMoves.class).progress())
                    .isEmpty();
        } finally {
            test.markApplicationContextDirty(null);
        }
    }

    @Test
    void anUploadDuringTheMoveWins() {
        FileMove.Source racing = row -> {
            sql.update("UPDATE pet SET photo = 'elsewhere' WHERE id = 2 AND id = ?", row.get("id"));
            return row.get("photo") instanceof String key && key.equals("elsewhere") ? null : FOUR_BYTES.open(row);
        };

        application(move(database, racing)).run(context -> {
            awaitHealth(context, "state=done", "moved=2");

            assertThat(keysOfRows().get(1)).isEqualTo("elsewhere");
            assertThat(storedKeys(context)).hasSize(2).isSubsetOf(keysOfRows());
        });
    }

    @Test
    void whatAnOldInstanceWritesDuringAndAfterTheMoveReachesItsRow() {
        FileMove.Source column = oldColumn();
        AtomicInteger reads = new AtomicInteger();
        FileMove.Source racing = row -> {
            Resource old = column.open(row);
            if (reads.incrementAndGet() == 3) {
                // The move has locked this row, so the write lands right after its key.
                CompletableFuture.runAsync(() -> sql.update("UPDATE pet SET old = 'bbbb' WHERE id = 1"));
                sql.update("UPDATE pet SET name = 'c.txt' WHERE id = 3");
            }
            return old;
        };

        application(move(database, racing)).run(context -> {
            awaitHealth(context, "state=done", "moved=4", "checkedAt=");
            assertThat(contents(context)).containsExactly("bbbb", "aaaa", "aaaa");
            assertThat(keysOfRows().get(2)).endsWith(".txt");

            sql.update("UPDATE pet SET old = 'cccc' WHERE id = 2");
            awaitHealth(context, "state=done", "moved=5");
            assertThat(contents(context)).containsExactly("bbbb", "cccc", "aaaa");
        });
    }

    private FileMove.Source oldColumn() {
        sql.execute("ALTER TABLE pet ADD COLUMN old VARCHAR DEFAULT 'aaaa'");
        return row -> {
            String old = sql.queryForObject("SELECT old FROM pet WHERE id = ?", String.class, row.get("id"));
            return old == null ? null : new ByteArrayResource(old.getBytes(UTF_8));
        };
    }

    @ParameterizedTest
    @ValueSource(strings = {"NULL", "''"})
    void aCleanupOfTheOldContentTakesNoFileAway(String nothing) {
        application(FileMove.of(database, "files/pets/", "pet.photo", oldColumn()))
                .run(context -> {
                    awaitHealth(context, "state=done");

                    sql.update("UPDATE pet SET old = " + nothing + " WHERE id = 2");

                    awaitHealth(context, "moved=3, failed=0, conflicts=1");
                    assertThat(contents(context)).containsExactly("aaaa", "aaaa", "aaaa");
                });
    }

    @Test
    void aClearedKeyReturnsOnlyOnRequest() {
        application(move(database, oldColumn())).run(context -> {
            awaitHealth(context, "state=done");

            sql.update("UPDATE pet SET photo = NULL WHERE id = 2");
            awaitHealth(context, "moved=3, failed=0, conflicts=1");
            assertThat(keysOfRows()).hasSize(2);

            sql.update("UPDATE pet SET photo = 'move' WHERE id = 2");
            awaitHealth(context, "state=done", "moved=4");
            assertThat(contents(context)).containsExactly("aaaa", "aaaa", "aaaa");
        });
    }

    @Test
    void anUploadStaysWhenTheMissingDirectoryReturns() {
        AtomicBoolean isMounted = new AtomicBoolean();
        sql.update("UPDATE pet SET photo = 'pets/upload' WHERE id = 1");

        application(move(database, row -> isMounted.get() ? FOUR_BYTES.open(row) : null))
                .run(context -> {
                    files(context).put("pets/upload", "later".getBytes(UTF_8));
                    awaitHealth(context, "state=done");

                    isMounted.set(true);

                    awaitHealth(context, "moved=2, failed=0, conflicts=1");
                    assertThat(keysOfRows().get(0)).isEqualTo("pets/upload");
                });
    }

    @Test
    void aFileThatIsRemovedWhileItIsStoredGetsNoRow() {
        FileMove.Source column = oldColumn();
        FileMove.Source racing = row -> column.open(row) == null
                ? null
                : new ByteArrayResource(new byte[4]) {
                    /** A move asks for the name only when it stores the file. */
                    @Override
                    public String getFilename() {
                        sql.update("UPDATE pet SET photo = NULL, old = NULL WHERE id = ?", row.get("id"));
                        return "photo";
                    }
                };

        application(move(database, racing)).run(context -> {
            awaitHealth(context, "state=done", "moved=0");

            assertThat(storedKeys(context)).isEmpty();
        });
    }

    @Test
    void aFileWhoseRemovalCommitsWhileTheMoveWaitsForItsRowGetsNoKey() throws Exception {
        FileMove move = move(database, oldColumn());
        try (Connection user = database.getConnection();
                Statement removal = user.createStatement()) {
            user.setAutoCommit(false);
            removal.execute("UPDATE pet SET photo = NULL, old = NULL WHERE id = 1");

            application(move).run(context -> {
                String waiting = "SELECT COUNT(*) FROM information_schema.sessions WHERE blocker_id IS NOT NULL";
                await().until(() -> sql.queryForObject(waiting, Integer.class) > 0);
                user.commit();
                awaitHealth(context, "state=done", "moved=2", "conflicts=0");

                assertThat(storedKeys(context)).hasSize(2).containsExactlyInAnyOrderElementsOf(keysOfRows());
            });
        }
    }

    @Test
    void theFunctionNeverRunsInATransaction() {
        AtomicBoolean hasSeenOne = new AtomicBoolean();
        FileMove.Source watching = row -> {
            hasSeenOne.compareAndSet(false, TransactionSynchronizationManager.hasResource(database));
            return FOUR_BYTES.open(row);
        };

        application(move(database, watching)).run(context -> awaitHealth(context, "state=done", "moved=3"));

        assertThat(hasSeenOne).isFalse();
    }

    @Test
    void aFileWhoseRowDropsItsNameMeanwhileGetsNoKeyAlthoughItStaysInItsDirectory() {
        FileMove.Source byName = row -> {
            sql.update("UPDATE pet SET photo = NULL, name = NULL WHERE id = 2");
            return row.get("file_name") == null ? null : FOUR_BYTES.open(row);
        };

        application(move(database, byName)).run(context -> {
            awaitHealth(context, "state=done", "moved=2");

            assertThat(storedKeys(context)).hasSize(2).containsExactlyInAnyOrderElementsOf(keysOfRows());
        });
    }

    @Test
    void aBinaryFolderIsRefused() {
        application(FileMove.of(database, "files/pets/", "pet.photo", FOUR_BYTES)
                        .withColumns("CAST(id AS BINARY(4)) AS file_folder"))
                .run(context -> {
                    awaitHealth(context, "state=failed", "file_folder is binary");

                    assertThat(storedKeys(context)).isEmpty();
                });
    }

    private List<String> contents(ApplicationContext context) throws Exception {
        List<String> contents = new ArrayList<>();
        for (String key : keysOfRows()) {
            contents.add(new String(files(context).get(key), UTF_8));
        }
        return contents;
    }

    @Test
    void anIdOfTwoColumnsLeadsThroughAllPortionsAndAFileGoesToTheFolderOfItsOwner() {
        sql.execute("CREATE TABLE page AS SELECT X / 7 AS book, MOD(X, 7) AS number, CAST(NULL AS VARCHAR) AS scan"
                + " FROM SYSTEM_RANGE(0, 2100)");
        Set<Object> seen = ConcurrentHashMap.newKeySet();
        FileMove.Source onlyOne = row -> {
            seen.add(List.of(row.get("book"), row.get("number")));
            return row.get("book").equals(300L) ? FOUR_BYTES.open(row) : null;
        };

        application(FileMove.of(database, "files/pets/", "public.page.scan", onlyOne)
                        .withId("book", "number")
                        .withColumns("book AS file_folder"))
                .run(context -> {
                    awaitHealth(context, "state=done", "moved=1");

                    assertThat(seen).hasSize(2101);
                    assertThat(storedKeys(context)).singleElement().asString().startsWith("pets/300/");
                });
    }

    @ParameterizedTest
    @CsvSource({
        "pet.photo, size, do not identify each row",
        "pet.photo, photo, do not identify each row",
        "pet.foto, id, BadSqlGrammarException"
    })
    void aWrongColumnChangesNoRow(String column, String id, String problem) {
        application(FileMove.of(database, "files/pets/", column, FOUR_BYTES).withId(id))
                .run(context -> {
                    awaitHealth(context, "state=failed", problem);

                    assertThat(keysOfRows()).isEmpty();
                    await().until(() -> storedKeys(context).isEmpty());
                });
    }

    @Test
    void aMoveWaitsForTheOtherInstances() {
        application(move(database, FOUR_BYTES).withInstances(2))
                .withBean(
                        "seeds",
                        KeplerOptionsCustomizer.class,
                        () -> node -> node.seeds(List.of("b:4000")).label("a").expectedNodes(1))
                .run(context -> {
                    awaitHealth(context, "only 1 of 2 instances", "moved=0");
                    assertThat(keysOfRows()).isEmpty();

                    try (KeplerNode second = KeplerNode.start(
                            KeplerOptions.inMemory("b", network).build())) {
                        assertThat(second.awaitReady(Applications.PATIENCE)).isTrue();
                        awaitHealth(context, "state=done", "moved=3");
                    }
                });
    }

    @Test
    void aWrongDescriptionEndsTheStart() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> FileMove.of(database, "files/pets/", "photo", FOUR_BYTES))
                .withMessageContaining("pet.photo");
        application(FileMove.of(database, "files/cats/", "pet.photo", FOUR_BYTES))
                .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                        .contains("files/cats/, which nothing sweeps"));
    }
}
