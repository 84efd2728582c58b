package io.keplerfs.files;

import io.keplerfs.spi.RegisterKey;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * A bucket, as its register in the reserved bucket {@code $buckets} stores it.
 *
 * <pre>
 * u8 format = 1 | long created, ms since 1970 | uint shards
 * </pre>
 *
 * @param createdMillis time of creation by the clock of the creating node, in milliseconds since 1970
 * @param shards number of parts of its key space, fixed for its life
 */
record BucketRecord(long createdMillis, int shards) {
    /** Reserved bucket with one register per bucket. It has one shard. */
    static final String BUCKETS = "$buckets";
    /** Spreads the manifests of a bucket over up to 16 sets of owners. A listing asks each of them. */
    static final int DEFAULT_SHARDS = 16;

    /** Stands for a bucket that has no record, because it was deleted or holds conflicts or uploads in parts. */
    static final BucketRecord UNRECORDED = new BucketRecord(0, DEFAULT_SHARDS);

    private static final int FORMAT = 1;

    byte[] toBytes() {
        return new WireWriter().u8(FORMAT).int64(createdMillis).uint(shards).toBytes();
    }

    static BucketRecord fromBytes(byte[] bytes) {
        WireReader in = new WireReader(bytes).format("bucket record", FORMAT);
        return new BucketRecord(in.int64(), in.uint());
    }

    /** Whether the register holds a manifest. Of the reserved buckets, only those of parts do. */
    static boolean holdsManifest(RegisterKey key) {
        return !key.bucket().startsWith("$") || PartUploadName.isPart(key);
    }

    static RegisterKey registerOf(String bucket) {
        return new RegisterKey(BUCKETS, 0, bucket);
    }

    /** The register of a file. Its shard is the CRC-32C of the key's UTF-8 bytes modulo the number of shards. */
    RegisterKey registerOf(String bucket, String key) {
        CRC32C crc = new CRC32C();
        crc.update(key.getBytes(StandardCharsets.UTF_8));
        return new RegisterKey(bucket, (int) (crc.getValue() % shards), key);
    }
}
