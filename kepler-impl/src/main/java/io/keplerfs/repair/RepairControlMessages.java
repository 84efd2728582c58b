package io.keplerfs.repair;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.rpc.MessageKind;
import io.keplerfs.spi.Message;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.RepairJob;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Encodes the messages between {@link RepairControlClient} and {@link RepairControlServer}.
 *
 * <pre>
 * request  u8 kind | text command | text job | long bytes per second
 * answer   u8 0 | status  or  u8 1 | text why the command is refused
 * status   long under-replicated chunks | long bandwidth | long trash | long unreferenced | list of backlog | list of job
 * backlog  text priority | long tasks | long chunks | long bytes
 * job      text name | text state | long done | long total | long done bytes | long total bytes
 *          | long bytes per second | long found | long last finished, milliseconds since 1970, -1 never
 * </pre>
 */
final class RepairControlMessages {
    /** What an operator wants of a node. */
    enum Command {
        STATUS,
        START,
        PAUSE,
        RESUME,
        THROTTLE
    }

    /**
     * @param job name of the job for START, PAUSE and RESUME, else empty
     * @param bytesPerSecond for THROTTLE, else 0
     */
    record Request(Command command, String job, long bytesPerSecond) {}

    private static final int DONE = 0;
    private static final int REFUSED = 1;

    private RepairControlMessages() {}

    static Message write(Request request) {
        return Message.of(new WireWriter()
                .u8(MessageKind.REPAIR.code())
                .text(request.command().name())
                .text(request.job())
                .int64(request.bytesPerSecond())
                .toBuffer());
    }

    static Request readRequest(WireReader in) {
        Request request = in.value(() -> new Request(Command.valueOf(in.text()), in.text(), in.int64()));
        in.end();
        return request;
    }

    static Message refused(String why) {
        return Message.of(new WireWriter().u8(REFUSED).text(why).toBuffer());
    }

    static Message write(RepairStatus status) {
        WireWriter out = new WireWriter()
                .u8(DONE)
                .int64(status.underReplicatedChunks())
                .int64(status.bandwidthBytesPerSecond())
                .int64(status.trashBytes())
                .int64(status.unreferencedBytes());
        out.list(
                status.backlog(),
                (writer, backlog) -> writer.text(backlog.priority().name())
                        .int64(backlog.tasks())
                        .int64(backlog.chunks())
                        .int64(backlog.bytes()));
        out.list(status.jobs(), RepairControlMessages::write);
        return Message.of(out.toBuffer());
    }

    private static void write(WireWriter out, JobProgress job) {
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

    static RepairStatus readAnswer(WireReader in, NodeId node) throws InvalidRequestException {
        if (in.u8() == REFUSED) {
            throw new InvalidRequestException("node " + node + " refused: " + in.text());
        }
        long underReplicated = in.int64();
        long bandwidth = in.int64();
        long trash = in.int64();
        long unreferenced = in.int64();
        List<Backlog> backlog = in.list(
                reader -> new Backlog(Priority.valueOf(reader.text()), reader.int64(), reader.int64(), reader.int64()));
        List<JobProgress> jobs = in.list(RepairControlMessages::readJob);
        in.end();
        return new RepairStatus(node, "", jobs, backlog, underReplicated, bandwidth, trash, unreferenced);
    }

    private static JobProgress readJob(WireReader in) {
        return new JobProgress(
                RepairJob.parse(in.text()),
                JobProgress.State.valueOf(in.text()),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int64(),
                Optional.of(in.int64()).filter(millis -> millis >= 0).map(Instant::ofEpochMilli));
    }
}
