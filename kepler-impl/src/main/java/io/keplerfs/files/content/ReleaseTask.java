package io.keplerfs.files.content;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;

/**
 * A task of this node for itself: find out whether an upload is still needed, and release its references if not.
 * {@link io.keplerfs.files.cleanup.ReplacedVersionCleanup} runs it.
 *
 * <pre>
 * id: register | uuid upload | uuid version | long not before | list of uint partition
 * </pre>
 *
 * <p>The ids of earlier releases end after the version.
 *
 * <p>The kind of the task is {@code replaced} for a replaced version, and {@code ended} for a commit in doubt, an
 * overwritten fast write or a dropped conflict.
 *
 * @param notBeforeMillis the earliest time of the cluster at which it may run. The queue may try it sooner
 * @param partitions see {@link ChunkOwners#partitionsOf}. Empty for a shared upload, which may have chunks that this version lacks
 */
public record ReleaseTask(
        RegisterKey file, VersionId upload, VersionId version, long notBeforeMillis, List<Integer> partitions) {
    /** An owner of the register has accepted another version in place of this one. */
    public static final String REPLACED = "replaced";
    /** No node will try to commit the upload again. An earlier attempt may have succeeded. */
    public static final String ENDED = "ended";

    /** Time for the confirmation of a version that was replaced at once. */
    public static final Duration CONFIRMATION_TIME = Duration.ofMillis(500);

    /** The delivery of a fast write may still be under way for this long. */
    private static final Duration LONGEST_DELIVERY = Duration.ofSeconds(30);

    public static QueueRow replaced(ReplicationQueue queue, RegisterKey file, VersionId version, Manifest manifest) {
        return queue.ownTask(REPLACED, id(file, version, manifest, 0), "version replaced");
    }

    public static QueueRow ended(
            ReplicationQueue queue, RegisterKey file, VersionId version, Manifest manifest, long nowMillis) {
        byte[] id = id(file, version, manifest, nowMillis + LONGEST_DELIVERY.toMillis());
        return queue.ownTask(ENDED, id, "upload may not be needed").delayedBy(LONGEST_DELIVERY);
    }

    private static byte[] id(RegisterKey file, VersionId version, Manifest manifest, long notBeforeMillis) {
        return new WireWriter()
                .register(file)
                .version(manifest.upload())
                .version(version)
                .int64(notBeforeMillis)
                .list(
                        UploadIdGenerator.isShared(manifest.upload())
                                ? List.<Integer>of()
                                : ChunkOwners.partitionsOf(manifest),
                        WireWriter::uint)
                .toBytes();
    }

    public static ReleaseTask of(QueueRow row) {
        WireReader in = new WireReader(row.id());
        return new ReleaseTask(
                in.register(),
                in.version(),
                in.version(),
                in.remaining() > 0 ? in.int64() : 0,
                in.remaining() > 0 ? in.list(WireReader::uint) : List.of());
    }
}
