package io.keplerfs.cluster.repair.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.admin.RepairStatus;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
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

    @Test
    void aStatusComesBackAsItWasSent() {
        ByteBuffer answer = RepairControlMessages.write(STATUS).head();

        assertThat(RepairControlMessages.readAnswer(new WireReader(answer), NODE, "a"))
                .isEqualTo(STATUS);
    }

    @Test
    void aStatusDoesNotTellThatNoFileIsMissing() {
        WireReader answer = new WireReader(RepairControlMessages.write(STATUS).head());

        assertThatThrownBy(() -> RepairControlMessages.expectMissingFiles(answer))
                .isInstanceOf(MalformedMessageException.class);
    }
}
