package io.keplerfs.files.lookup;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Lists;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;

/** Reads the value of a file's register from the data of a stopped node, with the versions in its pages. */
public record SalvagedVersionReader(RegisterKey key, RegisterValue value, History history) {

    /** Throws {@link MalformedMessageException} if this release cannot read the value. */
    public static SalvagedVersionReader of(RegisterKey key, byte[] encoded) {
        RegisterValue value = RegisterValue.decode(encoded);
        return new SalvagedVersionReader(key, value, History.of(value));
    }

    /** Whether the register holds the record of a bucket. */
    public static boolean isBucket(RegisterKey key) {
        return key.bucket().equals(BucketRecord.BUCKETS);
    }

    /** The register that holds the record of a bucket. */
    public static RegisterKey bucket(String name) {
        return BucketRecord.registerOf(name);
    }

    public static boolean isConflict(RegisterKey key) {
        return key.bucket().equals(ConflictRecord.CONFLICTS);
    }

    /** Whether the register holds a file, which may be deleted. */
    public static boolean isFile(RegisterKey key) {
        return !key.bucket().startsWith("$") && !BucketRecord.isDeleteNotice(key);
    }

    /** Whether the value of any register is something else than a tombstone. */
    public static boolean isLive(byte[] encoded) {
        return !RegisterValue.decode(encoded).absent();
    }

    /** The settings in the value of a bucket's register. Empty if the bucket is deleted. */
    public static Optional<BucketSettings> settings(byte[] encoded) {
        return BucketRecord.of(RegisterValue.decode(encoded)).map(BucketRecord::settings);
    }

    /** Whether the value of a bucket's register proves that the bucket with this space was deleted. */
    public static boolean hasEnded(String space, RegisterValue bucket) {
        return BucketRecord.hasEnded(space, bucket);
    }

    /** Whether this fast write was taken for a namesake of the bucket in this value. */
    public boolean isOlderThan(RegisterValue bucket) {
        WriteTime written = Manifest.writtenOf(value);
        return BucketRecord.of(bucket)
                .filter(record -> !(record.hasOwnSpace() && record.hasSpace(key.bucket())))
                .filter(record -> written.isTakenOver()
                        ? hasEnded(key.bucket(), bucket)
                        : written.clusterMillis() < record.sinceMillis())
                .isPresent();
    }

    /** Whether this version is a tombstone. */
    public boolean isDeleted() {
        return value.absent();
    }

    /** Whether this fast write counts as later than the version in the register. */
    public boolean follows(SalvagedVersionReader other) {
        return !value.id().equals(other.value.id()) && Manifest.follows(value, other.value);
    }

    /** Whether this version is the other one, or was built on it. */
    public boolean contains(SalvagedVersionReader other) {
        return value.id().equals(other.value.id()) || value.descendsFrom(other.value.id());
    }

    public FileInfo info() {
        return history.newest().orElseThrow().info(key);
    }

    /** Whether it was written in a bucket that keeps versions. */
    public boolean keepsVersions() {
        return history.provesVersioning();
    }

    /** Finds a version or a marker. Empty also if its page is lost. */
    public Optional<SalvagedVersion> find(VersionId id, Function<ChunkId, Optional<ByteBuffer>> chunks) {
        return history.find(id)
                .or(() -> history.pages()
                        .filter(page -> page.mayHave(id))
                        .flatMap(page -> read(page, chunks).orElse(List.of()).stream())
                        .filter(version -> version.isNamed(id))
                        .findFirst())
                .map(version -> salvaged(version, chunks));
    }

    /**
     * All versions and markers, the oldest first. Needs memory for one page.
     *
     * @param losses told of each page without a good copy
     */
    public Iterable<SalvagedVersion> versions(Function<ChunkId, Optional<ByteBuffer>> chunks, Consumer<String> losses) {
        return FluentIterable.from(Lists.reverse(history.items()))
                .transformAndConcat(item -> item instanceof HistoryPage page
                        ? Lists.reverse(read(page, chunks).orElseGet(() -> lost(page, losses)))
                        : List.of((StoredVersion) item))
                .transform(version -> salvaged(version, chunks));
    }

    private List<StoredVersion> lost(HistoryPage page, Consumer<String> losses) {
        losses.accept("the older versions " + page.ids().lowest() + " to "
                + page.ids().highest() + " of " + ManifestCommitter.name(key));
        return List.of();
    }

    private static Optional<List<StoredVersion>> read(
            HistoryPage page, Function<ChunkId, Optional<ByteBuffer>> chunks) {
        return chunks.apply(page.chunk().id()).map(HistoryFormat::readPage);
    }

    /** Only the newest version brings the fencing token, because a token never falls. */
    private SalvagedVersion salvaged(StoredVersion version, Function<ChunkId, Optional<ByteBuffer>> chunks) {
        boolean newest = version.id().equals(history.items().get(0).id());
        return new SalvagedVersion(key, version, newest ? Manifest.tokenOf(value) : OptionalLong.empty(), chunks);
    }
}
