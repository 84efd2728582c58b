package io.keplerfs.gateway.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PausedInputTest {
    private static final String LIVE = "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n";

    @Test
    void pipelinedRequestsWaitUnparsed() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.pipeline()
                .addLast(new RequestDecoder(() -> channel.inboundMessages().isEmpty()));

        channel.writeInbound(Unpooled.copiedBuffer(LIVE.repeat(2000), StandardCharsets.US_ASCII));

        assertThat(channel.inboundMessages()).as("one head and its end").hasSize(2);
        channel.finishAndReleaseAll();
    }

    @Test
    void theListenerPausesWhileTooManySocketsAreOpen() {
        EmbeddedChannel listener = new EmbeddedChannel(new AcceptLimit(1));
        List<EmbeddedChannel> accepted = Stream.generate(EmbeddedChannel::new)
                .limit(1 + AcceptLimit.SPARE)
                .toList();
        accepted.forEach(listener::writeInbound);
        assertThat(listener.config().isAutoRead()).isFalse();

        accepted.get(0).close();
        listener.runPendingTasks();

        assertThat(listener.config().isAutoRead()).isTrue();
    }
}
