package io.keplerfs.cluster.repair.context;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.RepairStatus;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RecurringJob;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RepairControlMessagesTest {
    private static final NodeId NODE = NodeId.parse("00000000-0000-4000-8000-000000000001");
    private static final RepairStatus STATUS = new RepairStatus(
            NODE,
            "a",
            List.of(),
            List.of(),
            1,
            2,
            3,
            4,
            List.of(
                    new RecurringJob("a", Optional.empty(), 5, 5),
                    new RecurringJob("b", Optional.of(Instant.ofEpochMilli(7)), 2, 1)),
            Optional.empty());

    /** The whole answer of a release without recurring jobs, and all that it reads of one. */
    private static ByteBuffer olderAnswer() {
        WireWriter out = new WireWriter()
                .u8(0)
                .list(List.<String>of(), WireWriter::text)
                .list(List.<String>of(), WireWriter::text);
        return out.int64(1).int64(2).int64(3).int64(4).toBuffer();
    }

    @Test
    void theAnswerOfAnOlderNodeHasNoJobs() {
        assertThat(RepairControlMessages.readAnswer(new WireReader(olderAnswer()), NODE, "a"))
                .isEqualTo(new RepairStatus(NODE, "a", List.of(), List.of(), 1, 2, 3, 4, List.of(), Optional.empty()));
    }

    @Test
    void theJobsFollowWhatAnOlderNodeReads() {
        ByteBuffer answer = RepairControlMessages.write(STATUS).head();

        assertThat(answer.slice(answer.position(), olderAnswer().remaining())).isEqualTo(olderAnswer());
        assertThat(RepairControlMessages.readAnswer(new WireReader(answer), NODE, "a"))
                .isEqualTo(STATUS);
    }
}
