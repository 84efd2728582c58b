package io.keplerfs.gateway.s3.checksum;

import com.dynatrace.hash4j.hashing.HashSink;
import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.common.primitives.Longs;
import io.keplerfs.base.wire.RunningHash;
import java.nio.ByteBuffer;

/** Starts the XXHASH algorithms. It is the only class that needs the optional library hash4j. */
final class XxHash {
    private XxHash() {}

    static RunningHash xxh64() {
        return of64Bits(Hashing.xxh64().hashStream());
    }

    static RunningHash xxh3() {
        return of64Bits(Hashing.xxh3_64().hashStream());
    }

    static RunningHash xxh128() {
        HashStream128 hash = Hashing.xxh3_128().hashStream();
        return RunningHash.of(bytes -> add(hash, bytes), () -> {
            HashValue128 value = hash.get();
            return ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(value.getMostSignificantBits())
                    .putLong(value.getLeastSignificantBits())
                    .array();
        });
    }

    private static RunningHash of64Bits(HashStream64 hash) {
        return RunningHash.of(bytes -> add(hash, bytes), () -> Longs.toByteArray(hash.getAsLong()));
    }

    private static void add(HashSink hash, ByteBuffer bytes) {
        hash.putBytes(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
    }
}
