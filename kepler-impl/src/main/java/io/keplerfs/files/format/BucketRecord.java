package io.keplerfs.files.format;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A bucket, as its register in the reserved bucket {@code $buckets} stores it.
 *
 * <pre>
 * u8 format = 2 | long created, ms since 1970 | uint shards | u8 versioning: 0 off, 1 on, 2 suspended | bool holds | pairs
 * </pre>
 *
 * <p>A bucket with the default settings is written in format 1, which ends after the shards. Earlier releases read only that.
 *
 * @param createdMillis time of creation by the clock of the creating node, in milliseconds since 1970
 * @param shards number of parts of its key space, fixed for its life
 */
public record BucketRecord(long createdMillis, int shards, BucketSettings settings) {
    /** Reserved bucket with one register per bucket. It has one shard. */
    public static final String BUCKETS = "$buckets";
    /** Reserved bucket with one register per access key. It has one shard. */
    public static final String KEYS = "$keys";
    /** Spreads the manifests of a bucket over up to 16 sets of owners. A listing asks each of them. */
    public static final int DEFAULT_SHARDS = 16;

    /** Stands for a bucket that has no record, because it was deleted or holds conflicts or uploads in parts. */
    public static final BucketRecord UNRECORDED = new BucketRecord(0, DEFAULT_SHARDS, BucketSettings.DEFAULTS);

    /** The memory that a pair of texts takes in a map, besides its characters. */
    private static final int BYTES_PER_PAIR = 100;

    private static final int BRIEF_WEIGHT = 2 << 10;
    private static final int FORMAT = 2;
    private static final int FORMAT_WITHOUT_SETTINGS = 1;

    public byte[] toBytes() {
        boolean plain = settings.equals(BucketSettings.DEFAULTS);
        WireWriter out = new WireWriter()
                .u8(plain ? FORMAT_WITHOUT_SETTINGS : FORMAT)
                .int64(createdMillis)
                .uint(shards);
        return (plain
                        ? out
                        : out.constant(settings.versioning())
                                .bool(settings.holds())
                                .pairs(settings.notes()))
                .toBytes();
    }

    public static BucketRecord fromBytes(byte[] bytes) {
        boolean plain = bytes.length > 0 && bytes[0] == FORMAT_WITHOUT_SETTINGS;
        WireReader in = new WireReader(bytes).format("bucket record", plain ? FORMAT_WITHOUT_SETTINGS : FORMAT);
        return new BucketRecord(
                in.int64(),
                in.uint(),
                plain
                        ? BucketSettings.DEFAULTS
                        : new BucketSettings(in.constant(Versioning.class), in.bool(), in.pairs()));
    }

    /** Empty if the register holds no bucket. */
    public static Optional<BucketRecord> of(RegisterValue value) {
        return value.absent() ? Optional.empty() : Optional.of(fromBytes(value.payload()));
    }

    public BucketRecord with(BucketSettings other) {
        return new BucketRecord(createdMillis, shards, other);
    }

    /**
     * The record after a former cluster has brought its own. The bucket keeps versions and allows holds if either did. If both
     * clusters had made the bucket, the notes of this one stay in force, because notes say who may do what. The others remain under
     * names that begin with {@code former/}.
     *
     * @param isLater whether the other record was written later. It counts if both are of the same bucket
     */
    public BucketRecord mergedWith(BucketRecord other, boolean isLater) {
        BucketSettings theirs = other.settings;
        boolean same = createdMillis == other.createdMillis;
        Map<String, String> notes = new HashMap<>(same && isLater ? theirs.notes() : settings.notes());
        if (!same) {
            theirs.notes().forEach((name, value) -> {
                if (!value.equals(settings.notes().get(name))) {
                    notes.put("former/" + other.createdMillis + "/" + name, value);
                }
            });
        }
        boolean on = settings.versioning() == Versioning.ON || theirs.versioning() == Versioning.ON;
        Versioning versioning = on ? Versioning.ON : keepsVersions() ? settings.versioning() : theirs.versioning();
        return with(new BucketSettings(versioning, settings.holds() || theirs.holds(), notes));
    }

    /** About the bytes of memory that the notes take. */
    public int weight() {
        return settings.notes().entrySet().stream()
                .mapToInt(BucketRecord::weight)
                .sum();
    }

    private static int weight(Map.Entry<String, String> note) {
        return BYTES_PER_PAIR + note.getKey().length() + note.getValue().length();
    }

    /** This record with only its shortest notes. A node can hold that much of every bucket. */
    public BucketRecord brief() {
        if (weight() <= BRIEF_WEIGHT) {
            return this;
        }
        Comparator<Map.Entry<String, String>> shortestFirst = Comparator.comparingInt(BucketRecord::weight);
        Map<String, String> kept = new HashMap<>();
        int left = BRIEF_WEIGHT;
        for (Map.Entry<String, String> note : settings.notes().entrySet().stream()
                .sorted(shortestFirst.thenComparing(Map.Entry::getKey))
                .toList()) {
            left -= weight(note);
            if (left < 0) {
                break;
            }
            kept.put(note.getKey(), note.getValue());
        }
        return with(new BucketSettings(settings.versioning(), settings.holds(), kept));
    }

    /** Whether its files can have markers and older versions. */
    public boolean keepsVersions() {
        return settings.versioning() != Versioning.OFF;
    }

    public BucketInfo info(String name) {
        return new BucketInfo(name, Instant.ofEpochMilli(createdMillis), settings);
    }

    /** Whether the register holds a manifest. Of the reserved buckets, only those of parts do. */
    public static boolean holdsManifest(RegisterKey key) {
        return !key.bucket().startsWith("$") || PartUploadName.isPart(key);
    }

    public static RegisterKey registerOf(String bucket) {
        return new RegisterKey(BUCKETS, 0, bucket);
    }

    /** The register of a file. Its shard is the CRC-32C of the key's UTF-8 bytes modulo the number of shards. */
    public RegisterKey registerOf(String bucket, String key) {
        CRC32C crc = new CRC32C();
        crc.update(key.getBytes(StandardCharsets.UTF_8));
        return new RegisterKey(bucket, (int) (crc.getValue() % shards), key);
    }
}
