package io.keplerfs.cluster.monitor;

import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.RepairJob;
import java.time.Instant;
import java.util.Optional;

/**
 * Encodes the progress of jobs, for the answers to {@code REPAIR} and {@code REPORT}.
 *
 * <pre>
 * job          text name | text state | long done | long total | long done bytes | long total bytes
 *              | long bytes per second | long found | long last finished, milliseconds since 1970, -1 never
 * compression  bool enabled | text obstacle | job | long compressed chunks | long original bytes | long saved bytes
 *              | long pending chunks | long pending bytes
 * </pre>
 */
public final class JobMessages {
    private JobMessages() {}

    public static void writeJob(WireWriter out, JobProgress job) {
        out.text(job.job().word())
                .text(job.state().name())
                .int64(job.done())
                .int64(job.total())
                .int64(job.doneBytes())
                .int64(job.totalBytes())
                .int64(job.bytesPerSecond())
                .int64(job.found())
                .int64(job.lastFinished().map(Instant::toEpochMilli).orElse(-1L));
    }

    public static JobProgress readJob(WireReader in) {
        return in.value(() -> new JobProgress(
                RepairJob.parse(in.text()),
                JobProgress.State.valueOf(in.text()),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                readTime(in)));
    }

    public static Optional<Instant> readTime(WireReader in) {
        return Optional.of(in.int64()).filter(millis -> millis >= 0).map(Instant::ofEpochMilli);
    }

    /** Writes at the end of a message. The report of a node that does not compress ends before it. */
    public static void writeCompression(WireWriter out, CompressionStatus status) {
        writeJob(out.bool(status.enabled()).text(status.obstacle()), status.progress());
        out.int64(status.compressedChunks()).int64(status.originalBytes()).int64(status.savedBytes());
        out.int64(status.pendingChunks()).int64(status.pendingBytes());
    }

    /** Empty at the end of the message. */
    public static Optional<CompressionStatus> readCompression(WireReader in) {
        return in.remaining() == 0
                ? Optional.empty()
                : Optional.of(new CompressionStatus(
                        in.bool(), in.text(), readJob(in), in.int64(), in.int64(), in.int64(), in.int64(), in.int64()));
    }
}
