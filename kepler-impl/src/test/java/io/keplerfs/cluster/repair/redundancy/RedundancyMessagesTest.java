package io.keplerfs.cluster.repair.redundancy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.redundancy.RedundancyMessages.Answer;
import io.keplerfs.cluster.repair.redundancy.RedundancyMessages.Work;
import io.keplerfs.inner.NodeWork;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RedundancyMessagesTest {
    private static WireWriter textAlone(String text) {
        return new WireWriter().int64(7).text(text);
    }

    private static WireWriter withoutKind(String text) {
        return textAlone(text)
                .optional(Optional.<String>empty(), WireWriter::text)
                .bool(false)
                .list(List.of(), WireWriter::node);
    }

    private static Work workIn(WireWriter answer) {
        return Answer.read(new WireReader(answer.toMessage().head())).work();
    }

    @Test
    void theKindDecidesWhateverTheTextSays() {
        for (NodeWork kind : NodeWork.values()) {
            Answer answer = new Answer(7, new Work(kind, "has a full disk"), Optional.empty(), true, List.of());

            assertThat(Answer.read(new WireReader(answer.toMessage().head()))).isEqualTo(answer);
        }
    }

    @Test
    void aKindOfALaterReleaseIsNoAllClear() {
        assertThat(workIn(withoutKind("").u8(200)).kind()).isEqualTo(NodeWork.BUSY);
    }

    @Test
    void anAnswerThatEndsEarlyIsNoAllClear() {
        assertThatThrownBy(() -> workIn(textAlone(""))).isInstanceOf(MalformedMessageException.class);
        assertThatThrownBy(() -> workIn(withoutKind(""))).isInstanceOf(MalformedMessageException.class);
    }
}
