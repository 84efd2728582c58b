package io.keplerfs.spring.serving;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.ContentWriter;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks the calls that wait. Each of them begins inside the function that it waits for. */
class VariantMakerTest {
    private final KeplerNode node = KeplerNode.start(
            KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
    private final Bucket files = node.cluster().createBucket("files");

    VariantMakerTest() throws IOException {
        files.put("a", new byte[1]);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private FileSnapshot get(VariantMaker maker, String name, ContentWriter writer) throws IOException {
        return maker.get(() -> files.snapshot("a", GetOptions.defaults()), name, original -> writer);
    }

    @Test
    void aWaitForAnotherMakingOrForATurnEndsAsUnavailable() throws IOException {
        VariantMaker maker = new VariantMaker(node.cluster(), Duration.ofMillis(10));
        assertThatThrownBy(() -> get(maker, "same", out -> get(maker, "same", inner -> inner.write(1))))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("another request");
        assertThatThrownBy(() -> nest(maker, 5))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("only 4 at once");
        assertThat(nest(maker, 4).stream()).hasBinaryContent(new byte[] {4});
    }

    private FileSnapshot nest(VariantMaker maker, int depth) throws IOException {
        return get(maker, "depth-" + depth, out -> {
            if (depth > 1) {
                var unused = nest(maker, depth - 1);
            }
            out.write(depth);
        });
    }

    @Test
    void aCallThatWaitsGetsTheFailureOfTheMaking() {
        VariantMaker maker = new VariantMaker(node.cluster());
        IOException noPicture = new IOException("no picture");
        FutureTask<FileSnapshot> second = new FutureTask<>(() -> get(maker, "thumb", out -> out.write(1)));
        Thread waiter = new Thread(second);

        assertThatThrownBy(() -> get(maker, "thumb", out -> {
                    waiter.start();
                    await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
                    throw noPicture;
                }))
                .isSameAs(noPicture);

        assertThatThrownBy(second::get).cause().isSameAs(noPicture);
    }
}
