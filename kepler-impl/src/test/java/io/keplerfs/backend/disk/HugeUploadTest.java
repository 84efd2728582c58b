package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.cluster.replication.UploadReferences;
import io.keplerfs.sim.Figure;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that other writes of a node go on while it confirms and releases the references of a file of a terabyte. */
@Tag("long")
class HugeUploadTest {
    private static final int TERABYTE = 250_000;
    private static final VersionId UPLOAD = new VersionId(new UUID(1, 1));

    /** Instructions of the virtual machine of SQLite. A transaction of the release takes 33,000. */
    private static final long MAX_STEPS = 150_000;

    @TempDir
    private Path root;

    @Test
    void otherWritesGoOn() throws Exception {
        confirmAndRelease(TERABYTE / 10);
    }

    @Test
    void otherWritesGoOnBesideATerabyte() throws Exception {
        confirmAndRelease(TERABYTE);
    }

    private void confirmAndRelease(int chunks) throws Exception {
        try (DiskStore store = DiskStore.open(DiskFixture.withoutCheckpoints(root))) {
            // This one transaction has all the rows, so it takes minutes on a busy machine.
            store.write(tables -> {
                        fill(((SqlTransaction) tables).sql(), chunks);
                        return true;
                    })
                    .join();

            othersGoOn("confirm", store, chunks, UploadReferences.confirm(limited(store), List.of(UPLOAD)));
            assertThat(count(store, "REF")).isEqualTo(chunks);

            othersGoOn("release", store, chunks, release(limited(store)));
            assertThat(count(store, "DROPPED")).isEqualTo(chunks);
        }
    }

    private static void fill(SqlConnection sql, int chunks) {
        sql.update(
                "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)"
                        + " INSERT INTO chunk_refs(chunk_id, upload_id, bucket, key, state, since)"
                        + " SELECT randomblob(32), ?, 'films', 'huge', 'INTENT', 1 FROM n",
                chunks,
                UPLOAD);
        sql.update("INSERT INTO chunks(id, size, state, created_at, verified_at, crc)"
                + " SELECT chunk_id, 4194304, 'LIVE', 1, 1, zeroblob(256) FROM chunk_refs");
    }

    private static long count(Store store, String state) {
        return done(store.read(tables ->
                ((SqlTransaction) tables).sql().number("SELECT count(*) FROM chunk_refs WHERE state = ?", state)));
    }

    private static void othersGoOn(String what, Store store, int chunks, CompletableFuture<Void> work) {
        List<Duration> waits = new ArrayList<>();
        while (!work.isDone()) {
            long began = System.nanoTime();
            done(store.write(tables -> {
                tables.putSetting("other", new byte[1]);
                return true;
            }));
            waits.add(Duration.ofNanos(System.nanoTime() - began));
        }
        done(work);
        waits.sort(null);
        Figure.print("huge.upload." + what + ".others", waits.size());
        Figure.print(
                "huge.upload." + what + ".longest.wait.millis",
                waits.get(waits.size() - 1).toMillis());

        assertThat(waits).hasSizeGreaterThan(chunks / 1_000);
    }

    /** Another write waits for one transaction of the upload. So each must do little work, whatever the size of the file. */
    private static Store limited(Store store) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) -> {
                    assertThat(method.getName()).isEqualTo("write");
                    @SuppressWarnings("unchecked")
                    var work = (Function<Store.Transaction, Object>) arguments[0];
                    AtomicLong steps = new AtomicLong();
                    return store.write(tables -> counting(steps, tables, work)).thenApply(result -> {
                        assertThat(steps)
                                .as("steps of SQLite in one transaction")
                                .hasValueLessThan(MAX_STEPS);
                        return result;
                    });
                });
    }

    private static Object counting(
            AtomicLong steps, Store.Transaction tables, Function<Store.Transaction, Object> work) {
        ((SqlTransaction) tables).sql().stopWhen(done -> {
            steps.set(done);
            return false;
        });
        return work.apply(tables);
    }

    /** Releases in the steps that other nodes ask for. */
    private static CompletableFuture<Void> release(Store store) {
        return store.write(tables -> tables.release(UPLOAD, UploadReferences.STEP))
                .thenCompose(released -> released.isEmpty() ? CompletableFuture.completedFuture(null) : release(store));
    }
}
