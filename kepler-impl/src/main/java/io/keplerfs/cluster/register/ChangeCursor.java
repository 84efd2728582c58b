package io.keplerfs.cluster.register;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import io.keplerfs.Bucket;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;

/**
 * Says how far a subscriber has read the change feed of a bucket. See docs/internals/protocol.md#change-feed. Its text is the Base64
 * for URLs of:
 *
 * <pre>
 * u8 format = 2 | uuid cluster | long stage | long complete | list of long position | list of (uuid owner | mark)
 *               | long CRC-32C of the bucket's name and all this
 * </pre>
 *
 * <p>A cursor without marks is written in format 1, which lacks their list.
 *
 * @param stage the ownership stage to which the positions belong
 * @param complete the subscriber has got every change that happened before this stamp
 * @param positions for each owner of the bucket, in the order of their ids, the stamp up to which it was read
 * @param marks how far the runs of some owners had come when they were read. An owner that has not come as far was restored
 */
public record ChangeCursor(UUID cluster, long stage, long complete, List<Long> positions, Map<NodeId, Run.Mark> marks) {
    /** For how long a cursor can be used. */
    public static final Duration LIFE = Duration.ofDays(7);

    /** Far more than the clocks of two stores differ. */
    private static final long CLOCK_MARGIN =
            StampedRegister.stampAt(Duration.ofMinutes(1).toMillis());

    private static final int FORMAT = 2;
    private static final int FORMAT_WITHOUT_MARKS = 1;

    public ChangeCursor {
        positions = List.copyOf(positions);
        marks = Collections.unmodifiableMap(new TreeMap<>(marks));
    }

    /** Reads the time of the cluster from the cursor of a new subscriber. Returns 1970 if the bucket does not give such a cursor. */
    public static Instant clusterTimeOf(Bucket bucket) throws KeplerException {
        try {
            return Instant.ofEpochMilli(
                    parse(bucket.name(), bucket.changePage(Optional.empty()).cursor())
                            .completeMillis());
        } catch (InvalidRequestException | ForbiddenException | UnsupportedOperationException unknown) {
            return Instant.EPOCH;
        }
    }

    /** A new subscriber gets every file. It needs no delete that happened before now. */
    static ChangeCursor beginning(UUID cluster, long now) {
        return new ChangeCursor(cluster, 0, now, List.of(0L), Map.of());
    }

    /**
     * Returns the cursor for the owners of a stage. If registers have moved, each owner is read from the lowest position. A moved
     * register keeps its stamp, so one that was not read is above that position. Later writes have later stamps.
     *
     * <p>Only the marks of <em>witnesses</em> stay: owners that have been members ever since. A node that has joined again got its
     * registers from the others, so what its own disk has lost says nothing about the cluster.
     *
     * @param joinedEpoch tells when the membership of an owner began
     */
    ChangeCursor in(long now, List<NodeId> owners, ToLongFunction<NodeId> joinedEpoch) {
        if (now == stage && owners.size() == positions.size()) {
            return this;
        }
        long newestEpoch = (stage + 1) / 2;
        Map<NodeId, Run.Mark> witnessed = Maps.filterKeys(
                marks, owner -> owners.contains(owner) && joinedEpoch.applyAsLong(owner) <= newestEpoch);
        long lowest = positions.stream().reduce(complete - CLOCK_MARGIN, Math::min);
        return new ChangeCursor(
                cluster, now, complete, Collections.nCopies(owners.size(), Math.max(0, lowest)), witnessed);
    }

    /** Reads every file again. */
    ChangeCursor rewound() {
        return new ChangeCursor(cluster, stage, complete, Collections.nCopies(positions.size(), 0L), marks);
    }

    /** Skips what each owner has stamped more than a minute before {@link #complete}. */
    public ChangeCursor skippingOld() {
        List<Long> later = positions.stream()
                .map(position -> Math.max(position, complete - CLOCK_MARGIN))
                .toList();
        return new ChangeCursor(cluster, stage, complete, later, marks);
    }

    /** Whether the cursor has no marks, and was made at a time that the cluster has not reached. */
    public boolean isFromTheFuture(long nowMillis) {
        return marks.isEmpty() && complete - CLOCK_MARGIN > StampedRegister.stampAt(nowMillis);
    }

    /** The time of the cluster that {@link #complete} stands for. */
    public long completeMillis() {
        return complete / StampedRegister.stampAt(1);
    }

    public String toText(String bucket) {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(fields().int64(checksum(bucket)).toBytes());
    }

    private WireWriter fields() {
        WireWriter out = new WireWriter()
                .u8(marks.isEmpty() ? FORMAT_WITHOUT_MARKS : FORMAT)
                .uuid(cluster)
                .int64(stage)
                .int64(complete)
                .list(positions, WireWriter::int64);
        return marks.isEmpty()
                ? out
                : out.list(
                        List.copyOf(marks.entrySet()),
                        (to, owner) -> owner.getValue().write(to.node(owner.getKey())));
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
            byte[] bytes = Base64.getUrlDecoder().decode(text);
            boolean hasMarks = bytes.length > 0 && bytes[0] == FORMAT;
            WireReader in = new WireReader(bytes).format("cursor", hasMarks ? FORMAT : FORMAT_WITHOUT_MARKS);
            ChangeCursor cursor = new ChangeCursor(
                    in.uuid(), in.int64(), in.int64(), in.list(WireReader::int64), hasMarks ? readMarks(in) : Map.of());
            if (in.int64() != cursor.checksum(bucket) || in.remaining() > 0) {
                throw new InvalidRequestException(problem);
            }
            return cursor;
        } catch (IllegalArgumentException | MalformedMessageException malformed) {
            throw new InvalidRequestException(problem, malformed);
        }
    }

    private static Map<NodeId, Run.Mark> readMarks(WireReader in) {
        Map<NodeId, Run.Mark> marks = new TreeMap<>();
        in.list(one -> Map.entry(one.node(), Run.Mark.read(one)))
                .forEach(owner -> marks.put(owner.getKey(), owner.getValue()));
        return marks;
    }
}
