package io.keplerfs.files.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Patience;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Uploads send their chunks over one link, which needs a second for each unless a test says otherwise. */
class UploadWindowTest {
    private static final int CHUNK = 1000;

    private final SimLoop world = new SimLoop(1);
    private final SimProcess loop = new SimProcess(world, 0);
    private final UploadWindow window = new UploadWindow(CHUNK);
    private final List<Integer> order = new ArrayList<>();
    private Duration perChunk = Duration.ofSeconds(1);
    private long linkFreeNanos;
    private int uploads;

    private UploadWindow.Place enter(PutOptions options, Patience patience) {
        return window.enter(loop, options, new UploadWait(options.timeout(), loop.nanoTime(), patience), () -> 0);
    }

    private CompletableFuture<?> put(int chunks) {
        return put(chunks, PutOptions.defaults(), Patience.ENDLESS);
    }

    /** Completes when the last chunk was read. */
    private CompletableFuture<?> put(int chunks, PutOptions options, Patience patience) {
        int number = uploads++;
        UploadWindow.Place place = enter(options, patience);
        return readOn(place, number, chunks).whenComplete((done, failure) -> place.leave());
    }

    private CompletableFuture<?> readOn(UploadWindow.Place place, int number, int chunks) {
        return loop.onLoop(place.awaitRoom()).thenCompose(room -> {
            order.add(number);
            linkFreeNanos = Math.max(linkFreeNanos, loop.nanoTime()) + perChunk.toNanos();
            CompletableFuture<Void> durable = loop.elapsed(Duration.ofNanos(linkFreeNanos - loop.nanoTime()));
            place.sent(CHUNK, durable);
            return chunks == 1
                    ? CompletableFuture.completedFuture(true)
                    : readOn(place, number, chunks - 1).thenApply(done -> true);
        });
    }

    private List<CompletableFuture<?>> puts(int count, int chunks) {
        return IntStream.range(0, count)
                .<CompletableFuture<?>>mapToObj(i -> put(chunks))
                .toList();
    }

    private Patience requestThatHasEnded() {
        long deadline = loop.nanoTime() + Duration.ofSeconds(24).toNanos();
        return new Patience() {
            @Override
            public boolean isOver() {
                return nanosLeft() <= 0;
            }

            @Override
            public long nanosLeft() {
                return deadline - loop.nanoTime();
            }
        };
    }

    private void pass(int millis) {
        world.runUntil(() -> false, Duration.ofMillis(millis));
    }

    private static void assertRefused(CompletableFuture<?> put) {
        assertThat(put).isDone();
        assertThatThrownBy(put::join)
                .cause()
                .isInstanceOf(UnavailableException.class)
                .hasMessageEndingWith("Nothing was changed");
    }

    @Test
    void anUploadThatNeverWaitedTakesNoOtherOutOfTheLine() {
        CompletableFuture<?> first = put(2);
        puts(2, 1);
        pass(10);
        assertThat(first).isNotDone();

        enter(PutOptions.defaults(), Patience.ENDLESS).leave();
        pass(5_000);

        assertThat(first).isCompleted();
    }

    @Test
    void aPutThatHasBegunGoesBeforeThoseThatWait() {
        List<CompletableFuture<?>> puts = puts(30, 2);
        pass(70_000);

        assertThat(puts).allSatisfy(put -> assertThat(put).isCompleted());
        assertThat(order.lastIndexOf(10)).isLessThan(order.indexOf(13));
    }

    @Test
    void aLargePutHoldsUpAnotherForOneTurn() {
        put(1000);
        pass(20_500);
        CompletableFuture<?> small = put(1);
        pass(3000);

        assertThat(small).isCompleted();
    }

    @Test
    void aPutWhoseRequestHasEndedJumpsTheLine() {
        puts(30, 2);
        pass(500);
        CompletableFuture<?> urgent = put(1, PutOptions.defaults(), requestThatHasEnded());
        pass(1000);

        assertThat(urgent).isCompleted();
    }

    @Test
    void aFloodOfEndedRequestsStarvesNobodyAndItsExcessIsRefusedBeforeItIsSent() {
        puts(3, 1);
        CompletableFuture<?> plain = put(1);
        List<CompletableFuture<?>> flood = IntStream.range(0, 100)
                .<CompletableFuture<?>>mapToObj(i -> put(1, PutOptions.defaults(), requestThatHasEnded()))
                .toList();
        pass(5000);
        assertThat(plain).isCompleted();
        pass(7500);

        assertThat(flood.get(0)).isCompleted();
        assertThat(flood).allSatisfy(put -> assertThat(put).isDone());
        assertRefused(flood.get(99));
    }

    @Test
    void underLastingOverloadANewPutIsRefusedAtOnceAndThoseInLineSucceed() {
        List<CompletableFuture<?>> inLine = puts(50, 1);
        pass(31_000);
        CompletableFuture<?> late = put(1);
        pass(200);
        assertRefused(late);

        pass(20_000);
        assertThat(inLine).allSatisfy(put -> assertThat(put).isCompleted());
    }

    @Test
    void aPutWaitsNoLongerThanItsTimeoutIfNothingLeavesAndAFastWriteNotAtAll() {
        perChunk = Duration.ofHours(1);
        puts(3, 1);
        CompletableFuture<?> quorum =
                put(1, PutOptions.defaults().withTimeout(Duration.ofSeconds(2)), Patience.ENDLESS);
        CompletableFuture<?> fast = put(10, PutOptions.defaults().withDurability(Durability.FAST), Patience.ENDLESS);
        pass(1900);
        assertThat(fast).isCompleted();
        assertThat(quorum).isNotDone();

        pass(300);
        assertRefused(quorum);
    }

    @Test
    void aFastLinkOpensTheWindowWithinAFewChunksAndASlowOneClosesIt() {
        perChunk = Duration.ofMillis(10);
        List<CompletableFuture<?>> puts = puts(64, 1);
        pass(60);
        assertThat(puts).allSatisfy(put -> assertThat(put).isCompleted());

        pass(1000);
        perChunk = Duration.ofSeconds(1);
        put(1);
        pass(1500);
        order.clear();
        puts(64, 1);
        pass(500);
        assertThat(order).hasSize(4);
    }

    @Test
    void aThousandStalledStreamsDelayAPutForSeconds() {
        for (int i = 0; i < 1000; i++) {
            UploadWindow.Place stalled = enter(PutOptions.defaults(), Patience.ENDLESS);
            loop.when(stalled.awaitRoom(), (room, failure) -> stalled.beginRead());
        }
        CompletableFuture<?> put = put(1);
        pass(3000);

        assertThat(put).isCompleted();
    }

    @Test
    void uploadsThatFailLeaveTheirRoom() {
        for (int i = 0; i < 20; i++) {
            UploadWindow.Place place = enter(PutOptions.defaults(), Patience.ENDLESS);
            assertThat(place.awaitRoom()).isCompleted();
            if (i % 2 == 0) {
                place.sent(CHUNK, CompletableFuture.failedFuture(new UnavailableException("no owner")));
            }
            place.leave();
            pass(1);
        }
    }
}
