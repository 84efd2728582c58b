package io.keplerfs.backend.disk.tables;

import static io.keplerfs.backend.disk.DiskFixture.NOON;
import static io.keplerfs.backend.disk.DiskFixture.idOf;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.log.OpenSegments;
import io.keplerfs.backend.disk.migration.SchemaSteps;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.JDBC;
import org.sqlite.ProgressHandler;

/**
 * Tests that a chunk that many keys share costs the single writer no more than another one. The cost is counted in steps of
 * SQLite's virtual machine, which are the same in every run.
 */
class SharedContentTest {
    private static final int MANY = 10_000;
    private static final int KNOWN = 7;
    private static final int NEW = 8;

    private static final byte[] BYTES = randomBytes(100, 1);
    private static final ChunkId SHARED = idOf(BYTES);

    @TempDir
    private Path root;

    private Connection connection;
    private SqlConnection sql;
    private SqlTransaction tables;

    @BeforeEach
    void shareOneChunkAmongManyUploads() throws Exception {
        connection = JDBC.createConnection("jdbc:sqlite:" + root.resolve("meta.db"), new Properties());
        sql = new SqlConnection(connection);
        SchemaSteps.bringUpTo(Schema.version(), sql);
        tables = new SqlTransaction(Tables.over(sql, new OpenSegments(root)), OptionalLong.of(NOON), Set.of());
        sql.run("BEGIN");
        tables.putLive(SHARED, BYTES.length, PieceChecksums.of(ByteBuffer.wrap(BYTES)), NOON);
        sql.update(
                "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)"
                        + " INSERT INTO chunk_refs(chunk_id, upload_id, bucket, key, state, since)"
                        + " SELECT ?, randomblob(16), 'photos', 'cat-' || i, 'REF', 1 FROM n",
                MANY,
                SHARED);
        tables.pin(SHARED, pin(KNOWN));
        tables.recountDigests(DigestCell.of(SHARED));
    }

    @AfterEach
    void close() throws SQLException {
        sql.close();
    }

    private static Pin pin(long upload) {
        return new Pin(new VersionId(new UUID(upload, 1)), "photos", "cat-" + upload);
    }

    private long stepsOf(Runnable work) throws SQLException {
        AtomicLong steps = new AtomicLong();
        ProgressHandler.setHandler(connection, 1, new ProgressHandler() {
            @Override
            protected int progress() {
                steps.incrementAndGet();
                return 0;
            }
        });
        work.run();
        ProgressHandler.clearHandler(connection);
        return steps.get();
    }

    private void isCheap(Runnable work) throws SQLException {
        assertThat(stepsOf(work)).isBetween(1L, (long) MANY / 10);
        DigestCell cell = DigestCell.of(SHARED);
        boolean live = tables.chunk(SHARED).orElseThrow().state() == ChunkRow.State.LIVE;
        Digest counted = tables.referencesIn(cell, null, Integer.MAX_VALUE).stream()
                .map(reference -> Digest.of(SHARED, reference.pin().upload(), live))
                .reduce(Digest.ZERO, Digest::plus);
        assertThat(tables.digestCells(DigestKind.CHUNKS, cell.partition()).get(cell.number()))
                .isEqualTo(counted);
    }

    @Test
    void oneMorePinLooksAtNoOther() throws SQLException {
        isCheap(() -> tables.pin(SHARED, pin(NEW)));
    }

    @Test
    void aPinThatIsThereAlreadyLooksAtNoOther() throws SQLException {
        isCheap(() -> tables.pin(SHARED, pin(KNOWN)));
    }

    @Test
    void aReferenceCopiedFromAnotherOwnerLooksAtNoOther() throws SQLException {
        for (Reference.State state : Reference.State.values()) {
            for (int upload : new int[] {KNOWN, NEW + state.ordinal()}) {
                isCheap(() -> tables.copyReference(new Reference(SHARED, pin(upload), state, 1)));
            }
        }
    }

    @Test
    void oneReleaseLooksAtFewOthers() throws SQLException {
        isCheap(() -> tables.release(pin(KNOWN).upload(), 100));
    }

    /**
     * After a mass delete only released references are left, and the last live ones, wherever they are in the order of uploads.
     */
    private void dropAllButSome(String which) {
        sql.update(
                "UPDATE chunk_refs SET state = 'DROPPED', since = 2 WHERE upload_id <> ? AND " + which, uploadOfPin());
        tables.recountDigests(DigestCell.of(SHARED));
    }

    private static byte[] uploadOfPin() {
        return ByteBuffer.allocate(16).putLong(KNOWN).putLong(1).array();
    }

    @Test
    void theLastReleasesOfAMassDeleteLookAtNoReleasedReference() throws SQLException {
        for (String half : List.of("upload_id < x'7f'", "upload_id > x'7f'")) {
            dropAllButSome(half);
            tables.pin(SHARED, pin(NEW));
            isCheap(() -> tables.release(pin(NEW).upload(), 100));
        }
        isCheap(() -> assertThat(tables.release(pin(KNOWN).upload(), 100)).containsExactly(SHARED));
        assertThat(tables.unreferencedSince(SHARED)).hasValue(NOON);
    }

    @Test
    void theCheckForALiveReferenceLooksAtNoReleasedReference() throws SQLException {
        dropAllButSome("true");

        isCheap(() -> assertThat(tables.pins(SHARED)).containsExactly(pin(KNOWN)));
        isCheap(() -> assertThat(tables.trash(SHARED, 1)).isFalse());
        isCheap(() -> assertThat(tables.quarantine(SHARED)).isTrue());
        isCheap(() -> assertThat(tables.removeQuarantined(SHARED)).isFalse());
        isCheap(() -> tables.putLive(SHARED, BYTES.length, PieceChecksums.of(ByteBuffer.wrap(BYTES)), NOON));
        tables.release(pin(KNOWN).upload(), 100);
        isCheap(() -> assertThat(tables.trash(SHARED, 1)).isTrue());
    }
}
