package io.keplerfs.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.keplerfs.Bucket;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.OutboxNote;
import io.keplerfs.jdbc.OutboxTable.Row;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the outbox with H2. {@code -Doutbox.url=jdbc:…} takes another database whose driver is on the class path. */
@Tag("long")
@Tag("promise")
class KeplerOutboxTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration ANY_AGE = Duration.ofHours(-1);
    private static KeplerNode node;
    private static int tests;

    private final DataSource database =
            UrlDataSource.of(System.getProperty("outbox.url", "jdbc:h2:mem:outbox;DB_CLOSE_DELAY=-1"));
    private final OutboxTable table = new OutboxTable(database);
    private Bucket bucket;
    private KeplerOutbox outbox;
    private Connection transaction;

    @BeforeAll
    static void startNode() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("outbox", InMemoryNetwork.create()).build());
    }

    @AfterAll
    static void closeNode() {
        node.close();
    }

    @BeforeEach
    void start() throws Exception {
        bucket = node.cluster().createBucket("invoices-" + ++tests);
        KeplerOutbox.createTable(database);
        KeplerOutbox.createTable(database);
        outbox = KeplerOutbox.start(database, node.cluster());
        transaction = database.getConnection();
        transaction.setAutoCommit(false);
    }

    @AfterEach
    void stop() throws SQLException {
        outbox.close();
        transaction.rollback();
        transaction.setAutoCommit(true);
        transaction.createStatement().execute("DROP TABLE IF EXISTS kepler_outbox");
        transaction.createStatement().execute("DROP TABLE IF EXISTS kepler_outbox_id");
        transaction.close();
    }

    private static InputStream text(String content) {
        return new ByteArrayInputStream(content.getBytes(UTF_8));
    }

    /** Commits puts whose instance dies before it has completed them. */
    private void commitAndDie(String key, String... contents) throws Exception {
        for (String content : contents) {
            outbox.put(transaction, bucket, key, text(content));
        }
        outbox.close();
        transaction.commit();
    }

    private List<String> round(Predicate<Row> isDue) throws Exception {
        return new OutboxRound(table, node.cluster(), isDue).run(table.highestId(), () -> false);
    }

    @Test
    void theFileAppearsAfterTheCommitAndNotBefore() throws Exception {
        String key = "a b+c%/\u0000ü😀";
        outbox.put(
                transaction,
                bucket,
                key,
                text("paid"),
                PutOptions.defaults().withContentType("text/plain").withMetadata("year", "2026"));
        outbox.put(transaction, bucket, "é".repeat(512), text(""));
        outbox.flush();
        assertThat(bucket.list("")).isEmpty();

        transaction.commit();

        await().atMost(PATIENCE).until(() -> outbox.pending() == 0);
        assertThat(bucket.get(key)).asString(UTF_8).isEqualTo("paid");
        assertThat(bucket.get("é".repeat(512))).isEmpty();
        FileInfo file = bucket.head(key, GetOptions.defaults());
        assertThat(file.contentType()).isEqualTo("text/plain");
        assertThat(file.metadata()).containsEntry("year", "2026");
    }

    @Test
    void aCommittedUploadWaitsForAnOutboxHoweverLongThatTakes() throws Exception {
        commitAndDie("42.pdf", "paid");

        assertThat(bucket.partUploads().list("").iterator().next().expiresAt()).isEmpty();
        assertThat(bucket.dryRunExpiry(
                        ExpiryRule.uploads("", Duration.ofDays(1)),
                        Instant.now().plus(Duration.ofDays(30))))
                .isEmpty();
        round(any -> true);
        assertThat(bucket.head("42.pdf", GetOptions.defaults()).notes()).isEqualTo(Notes.NONE);
    }

    private void cleanUp(String mark, Duration minimumAge) {
        new OutboxCleanup(table, mark, node.cluster(), minimumAge).run(() -> false);
    }

    @Test
    void theCleanupAbortsOnlyTheOldUploadsOfItsTableThatHaveNoRow() throws Exception {
        table.check();
        bucket.beginParts("of nobody", PutOptions.defaults().withoutExpiry());
        outbox.put(transaction, bucket, "rolled back", text(""));
        transaction.rollback();
        commitAndDie("committed", "paid");

        cleanUp("another table", ANY_AGE);
        cleanUp(table.mark(table.place()), Duration.ofDays(7));
        assertThat(bucket.partUploads().list("")).hasSize(3);

        cleanUp(table.mark(table.place()), ANY_AGE);
        assertThat(bucket.partUploads().list(""))
                .extracting(PartUploadInfo::key)
                .containsExactlyInAnyOrder("of nobody", "committed");
    }

    /** The mark of a database whose connections report this URL. */
    private static String markAt(String url, DataSource source) throws SQLException {
        DataSource proxy = mock(DataSource.class);
        when(proxy.getConnection()).thenAnswer(call -> {
            Connection real = source.getConnection();
            DatabaseMetaData described = mock(DatabaseMetaData.class, delegatesTo(real.getMetaData()));
            doReturn(url).when(described).getURL();
            Connection connection = mock(Connection.class, delegatesTo(real));
            doReturn(described).when(connection).getMetaData();
            return connection;
        });
        OutboxTable found = new OutboxTable(proxy);
        found.check();
        return found.mark(found.place());
    }

    @Test
    void theMarkFollowsTheDatabaseAndNotItsAddress() throws Exception {
        String mark = markAt("jdbc:sidecar", database);
        assertThat(markAt("jdbc:pooler", database)).isEqualTo(mark);
        assertThat(outbox.pending()).isZero();

        transaction.createStatement().execute("DELETE FROM kepler_outbox_id");
        transaction.commit();
        assertThat(markAt("jdbc:sidecar", database)).isNotEqualTo(mark);
    }

    @Test
    void anOutboxWithoutAnIdSparesTheUploadsOfAnotherDatabaseAtItsAddress() throws Exception {
        transaction.createStatement().execute("DROP TABLE kepler_outbox_id");
        transaction.commit();

        table.check();
        Notes ofOtherDatabase = Notes.NONE.with(OutboxNote.NAME, markAt("jdbc:sidecar", database));
        bucket.beginParts(
                "42.pdf", PutOptions.defaults().withNotes(ofOtherDatabase).withoutExpiry());

        cleanUp(markAt("jdbc:sidecar", database), ANY_AGE);

        assertThat(bucket.partUploads().list("")).hasSize(1);
    }

    @Test
    void theCleanupNamesTheOldUploadsOfAnotherTable() throws Exception {
        outbox.put(transaction, bucket, "left over", text(""));
        transaction.rollback();
        String id = bucket.partUploads().list("").iterator().next().id();
        List<String> warnings = new CopyOnWriteArrayList<>();
        Logger log = Logger.getLogger(KeplerOutbox.class.getName());
        log.setFilter(line -> warnings.add(line.getMessage()));
        try {
            cleanUp("another table", Duration.ofDays(7));
            assertThat(warnings).noneMatch(line -> line.contains(id));
            cleanUp("another table", ANY_AGE);
        } finally {
            log.setFilter(null);
        }

        assertThat(warnings).anyMatch(line -> line.contains(id));
        assertThat(bucket.partUploads().list("")).hasSize(1);
    }

    @Test
    void theCleanupRunsInAnInstanceThatLivesBriefly() throws Exception {
        table.check();
        outbox.put(transaction, bucket, "rolled back", text(""));
        transaction.rollback();
        OutboxCleanup cleanup = new OutboxCleanup(table, table.mark(table.place()), node.cluster(), ANY_AGE);
        OutboxRelay relay = new OutboxRelay(table, node.cluster(), "job", cleanup);

        relay.start();
        try {
            await().atMost(PATIENCE)
                    .until(() -> !bucket.partUploads().list("").iterator().hasNext());
        } finally {
            relay.stop();
        }
    }

    @Test
    void theCleanupSparesTheUploadOfAnOpenTransaction() throws Exception {
        table.check();
        String mark = table.mark(table.place());
        outbox.put(transaction, bucket, "42.pdf", text("paid"));
        Thread cleaner = new Thread(() -> cleanUp(mark, ANY_AGE));

        cleaner.start();
        cleaner.join(500); // Without the lock, it would have ended by then.
        transaction.commit();
        cleaner.join();

        assertThat(outbox.flush()).isTrue();
        assertThat(bucket.get("42.pdf")).asString(UTF_8).isEqualTo("paid");
    }

    @Test
    void aRollbackLeavesTheOldVersion() throws Exception {
        bucket.put("42.pdf", "old".getBytes(UTF_8));
        outbox.put(transaction, bucket, "42.pdf", text("new"));
        transaction.rollback();
        outbox.flush();

        assertThat(bucket.get("42.pdf")).asString(UTF_8).isEqualTo("old");
    }

    @Test
    void anotherInstanceCompletesWhatADeadOneHasCommittedInTheOrderOfThePuts() throws Exception {
        commitAndDie("42.pdf", "first", "second", "third");
        assertThat(bucket.find("42.pdf")).isEmpty();

        outbox = KeplerOutbox.start(database, node.cluster());

        await().atMost(PATIENCE).until(() -> outbox.pending() == 0);
        assertThat(bucket.get("42.pdf")).asString(UTF_8).isEqualTo("third");
    }

    @Test
    void aRowWaitsForTheEarlierRowOfItsFile() throws Exception {
        commitAndDie("42.pdf", "first", "second");
        long last = table.highestId();

        round(row -> row.id() == last);

        assertThat(bucket.find("42.pdf")).isEmpty();
    }

    @Test
    void aRowThatIsCompletedTwiceDoesNotReplaceALaterVersion() throws Exception {
        commitAndDie("42.pdf", "first");
        Row row = table.between(0, table.highestId()).get(0);
        round(any -> true);
        bucket.put("42.pdf", "later".getBytes(UTF_8));
        table.insert(transaction, row.bucket(), row.key(), row.uploadId(), row.writer());
        transaction.commit();

        round(any -> true);

        assertThat(table.count()).isZero();
        assertThat(bucket.get("42.pdf")).asString(UTF_8).isEqualTo("later");
    }

    @Test
    void aRowWhoseUploadIsGoneStaysAndHoldsUpNoOther() throws Exception {
        outbox.put(transaction, bucket, "lost", text("lost"));
        PartUploadInfo upload = bucket.partUploads().list("").iterator().next();
        bucket.partUploads().get("lost", upload.id()).abort();
        outbox.put(transaction, bucket, "other", text("other"));
        transaction.commit();

        assertThat(outbox.flush()).isFalse();
        assertThat(round(any -> true)).singleElement().asString().contains("kepler_outbox", "/lost");
        assertThat(bucket.find("other")).isPresent();
        assertThat(outbox.pending()).isOne();

        outbox.put(transaction, bucket, "lost", text("again"));
        transaction.commit();
        assertThat(outbox.flush()).isTrue();
        assertThat(outbox.pending()).isZero();
        assertThat(bucket.get("lost")).asString(UTF_8).isEqualTo("again");
    }

    @Test
    void aRowWhoseOutcomeStaysUnknownIsAbortedBeforeALaterOneIsCompleted() throws Exception {
        commitAndDie("42.pdf", "in doubt", "later");
        Row first = table.between(0, table.highestId()).get(0);
        PartUpload inDoubt =
                mock(PartUpload.class, delegatesTo(bucket.partUploads().get("42.pdf", first.uploadId())));
        doThrow(new IndeterminateException("unknown", VersionId.NONE))
                .when(inDoubt)
                .complete(any());
        KeplerCluster cluster = mock(KeplerCluster.class, RETURNS_DEEP_STUBS);
        when(cluster.bucket(any()).partUploads().get(any(), any()))
                .thenAnswer(call -> first.uploadId().equals(call.getArgument(1))
                        ? inDoubt
                        : bucket.partUploads().get("42.pdf", call.getArgument(1)));

        new OutboxRound(table, cluster, row -> true).run(table.highestId(), () -> false);

        assertThat(bucket.get("42.pdf")).asString(UTF_8).isEqualTo("later");
        assertThat(bucket.partUploads().list("")).isEmpty();
        assertThat(table.count()).isZero();
    }

    @Test
    void aDamagedRowHoldsUpNoOther() throws Exception {
        transaction
                .createStatement()
                .execute(
                        "INSERT INTO kepler_outbox (bucket, file_key, upload_id, writer) VALUES ('?', '%zz', '?', '?')");
        outbox.put(transaction, bucket, "other", text("other"));
        transaction.commit();

        assertThat(outbox.flush()).isFalse();
        assertThat(bucket.find("other")).isPresent();
    }

    @Test
    void aBrokenStreamLeavesNeitherRowNorUpload() throws Exception {
        InputStream broken = InputStream.nullInputStream();
        broken.close();

        assertThatThrownBy(() -> outbox.put(transaction, bucket, "42.pdf", broken))
                .as("@Transactional commits after a checked exception")
                .isInstanceOf(UncheckedIOException.class);

        transaction.commit();
        assertThat(outbox.pending()).isZero();
        assertThat(bucket.partUploads().list("")).isEmpty();
    }

    @Test
    void aBucketOfAnotherClusterIsRefused() throws Exception {
        try (KeplerNode other = KeplerNode.start(
                KeplerOptions.inMemory("other", InMemoryNetwork.create()).build())) {
            Bucket namesake = other.cluster().createBucket(bucket.name());

            assertThatThrownBy(() -> outbox.put(transaction, namesake, "a", text("")))
                    .hasMessageContaining("not of the cluster");
        }
    }

    @Test
    void wrongUseIsRefused() throws Exception {
        assertThatThrownBy(() -> outbox.put(transaction, bucket, "a", text(""), PutOptions.ifAbsent()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("condition");
        try (Connection plain = database.getConnection()) {
            assertThatThrownBy(() -> outbox.put(plain, bucket, "a", text(""))).hasMessageContaining("auto-commit");
            outbox.close();
            plain.createStatement().execute("DROP TABLE kepler_outbox");
        }
        assertThatThrownBy(() -> outbox.put(transaction, bucket, "a", text(""))).hasMessageContaining("closed");
        assertThatThrownBy(outbox::flush).hasMessageContaining("closed");
        assertThatThrownBy(() -> KeplerOutbox.start(database, node.cluster())).hasMessageContaining("createTable");
    }
}
