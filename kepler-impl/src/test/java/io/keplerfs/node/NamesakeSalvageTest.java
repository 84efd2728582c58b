package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.Salvage;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the directory of a stopped node in which a deleted bucket has left a late put and fast writes. */
@Tag("long")
class NamesakeSalvageTest {
    @TempDir
    private Path directory;

    @Test
    void aRebuildFindsOnlyWhatBelongsToThePresentBucket() throws IOException {
        assertThat(salvageAfter(NamesakeSalvageTest::addLeftovers))
                .containsExactly("tenant/fast after", "tenant/present");
    }

    @Test
    void theDeleteOfANamesakeHidesNoFileOfABucketWhoseRecordIsLost() throws IOException {
        assertThat(salvageAfter(NamesakeSalvageTest::loseRecord)).containsExactly("tenant/present");
    }

    private List<String> salvageAfter(Function<Store.Transaction, Boolean> change) throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.local("a", directory)
                .httpPort(KeplerOptions.NO_HTTP)
                .build())) {
            node.cluster().createBucket("tenant");
            node.cluster().deleteBucket("tenant");
            node.cluster().createBucket("tenant").put("present", new byte[1]);
        }
        try (DiskStore store = DiskStore.open(
                new DiskOptions(directory, "a", true, Thread::new, 1, UUID::randomUUID, System::currentTimeMillis))) {
            store.write(change).join();
        }

        List<String> found = new ArrayList<>();
        try (Salvage salvage = Salvage.open(List.of(directory))) {
            salvage.forEach(file -> found.add(file.bucket() + "/" + file.key()));
            assertThat(salvage.summary().buckets()).containsExactly("tenant");
        }
        return found;
    }

    /** The ballot of the file is the higher one, so the record in the commit log does not count. */
    private static boolean loseRecord(Store.Transaction tables) {
        RegisterRow record = tables.register(BucketRecord.registerOf("tenant"));
        RegisterRow file = tables.register(BucketRecord.of(RegisterValue.decode(record.value()))
                .orElseThrow()
                .registerOf("tenant", "present"));
        byte[] delete = new RegisterValue(VersionId.notBefore(1, 1), 1, List.of(), 0, true, 1, new byte[0]).encode();
        tables.putRegister(new RegisterRow(record.key(), file.promised(), file.accepted(), delete, record.memory(), 0));
        return true;
    }

    private static boolean addLeftovers(Store.Transaction tables) {
        BucketRecord bucket = BucketRecord.of(RegisterValue.decode(
                        tables.register(BucketRecord.registerOf("tenant")).value()))
                .orElseThrow();
        RegisterRow file = tables.register(bucket.registerOf("tenant", "present"));
        tables.putRegister(new RegisterRow(
                inOldSpace("late"), file.promised(), file.accepted(), file.value(), file.memory(), file.listedBytes()));
        RegisterValue value = RegisterValue.decode(file.value());
        tables.putPendingWrite(
                new PendingWriteRow(inOldSpace("fast after"), value.id(), file.accepted(), value.encode()));
        // A write that was taken over from a former cluster for the first bucket.
        RegisterValue former =
                HistoryFormat.withManifest(value, Manifest.of(value).takenOver());
        tables.putPendingWrite(
                new PendingWriteRow(inOldSpace("taken over"), value.id(), file.accepted(), former.encode()));
        byte[] earlier =
                Manifest.tombstone(OptionalLong.empty(), new WriteTime(Long.MAX_VALUE, bucket.sinceMillis() - 1, true));
        RegisterValue delete =
                new RegisterValue(VersionId.notBefore(1, 1), 1, List.of(value.asPastWrite()), 0, true, earlier);
        tables.putPendingWrite(
                new PendingWriteRow(inOldSpace("present"), delete.id(), file.accepted(), delete.encode()));
        return true;
    }

    private static RegisterKey inOldSpace(String key) {
        return BucketRecord.UNRECORDED.withShards(BucketRecord.SPREAD_SHARDS).registerOf("tenant", key);
    }
}
