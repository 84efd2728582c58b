package io.keplerfs.cluster.register;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.StampedRegister;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * Says how far a subscriber has read the change feed of a bucket. See docs/internals/protocol.md#change-feed. Its text is the Base64
 * for URLs of:
 *
 * <pre>
 * u8 format = 1 | uuid cluster | long stage | long complete | list of long position | long CRC-32C of the bucket's name and all this
 * </pre>
 *
 * @param stage the ownership stage to which the positions belong
 * @param complete the subscriber has got every change that happened before this stamp
 * @param positions for each owner of the bucket, in the order of their ids, the stamp up to which it was read
 */
public record ChangeCursor(UUID cluster, long stage, long complete, List<Long> positions) {
    /** For how long a cursor can be used. */
    public static final Duration LIFE = Duration.ofDays(7);

    /** Far more than the clocks of two stores differ. */
    private static final long CLOCK_MARGIN =
            StampedRegister.stampAt(Duration.ofMinutes(1).toMillis());

    private static final int FORMAT = 1;

    public ChangeCursor {
        positions = List.copyOf(positions);
    }

    /** A new subscriber gets every file. It needs no delete that happened before now. */
    static ChangeCursor beginning(UUID cluster, long now) {
        return new ChangeCursor(cluster, 0, now, List.of(0L));
    }

    /**
     * Returns the cursor for the owners of a stage. If registers have moved, each owner is read from the lowest position. A moved
     * register keeps its stamp, so one that was not read is above that position. Later writes have later stamps.
     */
    ChangeCursor in(long now, int owners) {
        if (now == stage && owners == positions.size()) {
            return this;
        }
        long lowest = positions.stream().reduce(complete - CLOCK_MARGIN, Math::min);
        return new ChangeCursor(cluster, now, complete, Collections.nCopies(owners, Math.max(0, lowest)));
    }

    public String toText(String bucket) {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(fields().int64(checksum(bucket)).toBytes());
    }

    private WireWriter fields() {
        return new WireWriter()
                .u8(FORMAT)
                .uuid(cluster)
                .int64(stage)
                .int64(complete)
                .list(positions, WireWriter::int64);
    }

    private long checksum(String bucket) {
        CRC32C crc = new CRC32C();
        crc.update(bucket.getBytes(UTF_8));
        crc.update(fields().toBytes());
        return crc.getValue();
    }

    public static ChangeCursor parse(String bucket, String text) throws InvalidRequestException {
        String problem = "this is no cursor of the bucket " + bucket + ". Pass the cursor of a change, unchanged";
        try {
            WireReader in = new WireReader(Base64.getUrlDecoder().decode(text)).format("cursor", FORMAT);
            ChangeCursor cursor = new ChangeCursor(in.uuid(), in.int64(), in.int64(), in.list(WireReader::int64));
            if (in.int64() != cursor.checksum(bucket) || in.remaining() > 0) {
                throw new InvalidRequestException(problem);
            }
            return cursor;
        } catch (IllegalArgumentException | MalformedMessageException malformed) {
            throw new InvalidRequestException(problem, malformed);
        }
    }
}
