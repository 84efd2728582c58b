package io.keplerfs.files.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AdmissionQueueTest {
    private static final Demand GET = Demand.of(Demand.Kind.GET, Duration.ofSeconds(2));

    private final SimLoop time = new SimLoop(1);
    private final SimProcess loop = new SimProcess(time, 0);
    private final Map<String, CompletableFuture<Boolean>> started = new LinkedHashMap<>();
    private AdmissionQueue queue = new AdmissionQueue(1, 1, 3);

    private CompletableFuture<Boolean> call(String name, Demand demand) {
        return inTurn(demand, () -> started.computeIfAbsent(name, first -> new CompletableFuture<>()));
    }

    private CompletableFuture<Boolean> inTurn(Demand demand, Supplier<CompletableFuture<Boolean>> work) {
        return queue.inTurn(loop, demand, Deadline.after(loop, demand.timeout()), () -> false, work);
    }

    private boolean refusesAtOnce(Demand demand) {
        return queue.refusesAtOnce(loop, demand, Deadline.after(loop, demand.timeout()));
    }

    private static Demand put(String key) {
        return Demand.put("files", key, 1, PutOptions.defaults());
    }

    private void pass(long millis) {
        time.runUntil(loop.elapsed(Duration.ofMillis(millis))::isDone, Duration.ofMinutes(1));
    }

    private void end(String name) {
        started.get(name).complete(true);
        pass(10);
    }

    @Test
    void aCallThatGetsNoTurnNeverStartsAndLosesNoTurn() {
        call("first", GET);
        var late = call("late", GET);
        pass(2100);
        end("first");
        call("next", GET);

        assertThat(started).containsOnlyKeys("first", "next");
        assertThatThrownBy(() -> late.getNow(true))
                .hasCauseInstanceOf(UnavailableException.class)
                .hasMessageContaining("Nothing was changed");
        assertThat(queue.load().waiting()).isZero();
        assertThat(queue.load().refused()).isOne();
    }

    @Test
    void fewerCallsRunWhileTheyReadLargeInlineFiles() {
        queue = new AdmissionQueue(128, 128, 1000);
        for (int i = 0; i < 900; i++) {
            call("get " + i, Demand.of(Demand.Kind.GET, Duration.ofMinutes(1)));
        }
        for (int i = 0; i < 200; i++) {
            queue.noteContent(256 << 10);
            end("get " + i);
        }
        assertThat(started.size() - 200).isBetween(32, 36);

        for (int i = 200; i < 400; i++) {
            queue.noteContent(64 << 10);
            end("get " + i);
        }
        assertThat(started.size() - 400).isEqualTo(128);
    }

    @Test
    void aRefusedRetryStaysIndeterminate() {
        call("first", GET);
        PutOptions again = PutOptions.defaults().withTimeout(GET.timeout()).retryOf(VersionId.notBefore(1, 2));
        var retry = call("retry", Demand.put("files", "a", 1, again));
        pass(2100);

        assertThatThrownBy(() -> retry.getNow(true)).hasCauseInstanceOf(IndeterminateException.class);
    }

    @Test
    void aFullQueueRefusesMorePutsButServesStatusAndLeases() {
        List.of("a", "b", "c", "d").forEach(key -> call(key, put(key)));
        assertThat(call("e", put("e"))).isCompletedExceptionally();
        call("status", Demand.EXEMPT);
        call(
                "lease",
                Demand.put(
                        "files",
                        "lock",
                        0,
                        PutOptions.ifMatch(VersionId.notBefore(1, 2).toString())));
        end("a");
        end("b");

        assertThat(started.keySet()).containsExactly("a", "status", "b", "lease");
    }

    @Test
    void aHotKeyLeavesTurnsToOthers() {
        queue = new AdmissionQueue(100, 100, 1000);
        for (int i = 0; i < 200; i++) {
            call("hot" + i, put("hot"));
        }
        call("cold", put("cold"));
        assertThat(started).hasSize(AdmissionQueue.LANE_WIDTH + 1).containsKey("cold");

        for (int i = 0; i < 200; i++) {
            end("hot" + i);
        }
        assertThat(queue.load().waiting()).isZero();
    }

    @Test
    void aNestedCallDoesNotWaitForEver() {
        inTurn(GET, () -> call("inner", Demand.OTHER));
        assertThat(started).isEmpty();
        pass(AdmissionQueue.LONGEST_TURN.toMillis() + 100);

        assertThat(started).containsKey("inner");
    }

    @Test
    void aStreamThatBlocksGivesUpItsTurn() {
        queue.inTurn(loop, GET, Deadline.after(loop, GET.timeout()), () -> true, CompletableFuture::new);
        call("next", GET);
        pass(200);

        assertThat(started).containsKey("next");
    }

    @Test
    void workThatThrowsFreesItsTurn() {
        assertThatThrownBy(() -> inTurn(GET, () -> {
                    throw new IllegalStateException("bug");
                }))
                .hasMessage("bug");
        call("next", GET);

        assertThat(started).containsKey("next");
    }

    @Test
    void underLastingOverloadTheNewestCallGoesFirst() {
        call("first", GET);
        call("old", GET);
        call("new", GET);
        pass(750);
        end("first");

        assertThat(started).containsOnlyKeys("first", "new");
    }

    @Test
    void aCallIsRefusedAtOnceIfTheLineMovesTooSlowlyForItsTimeout() {
        call("first", GET);
        call("second", GET);
        pass(500);

        assertThat(call("hurried", GET)).isCompletedExceptionally();
        assertThat(call("patient", Demand.of(Demand.Kind.GET, Duration.ofMinutes(1))))
                .isNotDone();
    }

    @Test
    void quickCallsRaiseTheLimitAndSlowOnesLowerIt() {
        queue = new AdmissionQueue(1, 2, 10);
        List.of("a", "b", "c", "d").forEach(key -> call(key, put(key)));
        end("a");
        pass(1000);
        end("b");

        assertThat(started).containsOnlyKeys("a", "b", "c");
    }

    @Test
    void duringAFloodTheLineStaysShortAndRefusalsHaveNoStackTrace() {
        queue = new AdmissionQueue(1, 1, 10);
        Demand patient = Demand.of(Demand.Kind.GET, Duration.ofHours(1));
        IntStream.range(0, 100).forEach(i -> call("a" + i, patient));
        IntStream.range(0, 8).forEach(i -> end("a" + i));
        pass(Flood.WINDOW.toMillis());

        assertThat(queue.load().waiting()).isEqualTo(2);
        assertThat(call("more", patient)
                        .handle((done, failure) -> CompletionFailures.unwrap(failure))
                        .getNow(null))
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        refusal -> assertThat(refusal.getStackTrace()).isEmpty());
        assertThat(refusesAtOnce(patient)).isTrue();
        assertThat(refusesAtOnce(put("other kind"))).isFalse();

        pass(2 * Flood.WINDOW.toMillis());
        assertThat(call("after the flood", patient)).isNotDone();
    }

    @Test
    void aFullQueueRefusesEarlyBeforeTheFloodIsKnown() {
        List.of("a", "b", "c", "d").forEach(key -> call(key, put(key)));
        assertThat(call("e", put("e"))).isCompletedExceptionally();

        assertThat(refusesAtOnce(put("f"))).isTrue();
        end("a");
        assertThat(refusesAtOnce(put("f"))).isFalse();
    }

    @Test
    void aLastingFloodGivesUpItsBacklogAndABurstKeepsIt() {
        queue = new AdmissionQueue(1, 1, 10);
        Demand patient = Demand.of(Demand.Kind.GET, Duration.ofHours(1));
        var calls =
                IntStream.range(0, 100).mapToObj(i -> call("a" + i, patient)).toList();
        pass(Flood.WINDOW.toMillis());
        assertThat(queue.load().waiting()).isEqualTo(10);

        IntStream.range(0, 100).forEach(i -> call("b" + i, patient));
        pass(10);

        assertThat(queue.load().waiting()).isEqualTo(2);
        assertThat(calls.subList(3, 11))
                .allSatisfy(call ->
                        assertThatThrownBy(() -> call.getNow(true)).hasCauseInstanceOf(UnavailableException.class));
        assertThat(queue.load().refused()).isEqualTo(197);
        IntStream.range(0, 3).forEach(i -> end("a" + i));
        assertThat(started).containsOnlyKeys("a0", "a1", "a2");
    }

    @Test
    void refusedCallersShedTheBacklogWithoutTheLoopAndWithoutRecursion() {
        queue = new AdmissionQueue(1, 1, 10);
        Demand patient = Demand.of(Demand.Kind.GET, Duration.ofHours(1));
        List<Boolean> retries = new ArrayList<>();
        IntStream.range(0, 100).forEach(i -> {
            var waits = call("a" + i, patient);
            if (!waits.isDone()) {
                waits.whenComplete((result, failure) -> retries.add(refusesAtOnce(patient)));
            }
        });
        pass(Flood.WINDOW.toMillis());

        assertThat(refusesAtOnce(patient)).isTrue();

        assertThat(retries).containsExactly(true);
        assertThat(queue.load().waiting()).isEqualTo(9);
    }

    @Test
    void theFirstOfManyGrantedCallsGetsAheadOfTheLast() {
        queue = new AdmissionQueue(100, 100, 100);
        IntStream.range(0, 100).forEach(i -> call("a" + i, GET));
        List<String> steps = new ArrayList<>();
        IntStream.range(0, 100)
                .forEach(i -> inTurn(GET, () -> {
                    steps.add("start " + i);
                    loop.execute(() -> steps.add("commit " + i));
                    return new CompletableFuture<>();
                }));

        started.values().forEach(call -> call.complete(true));
        pass(10);

        assertThat(steps).hasSize(200).containsSubsequence("start 0", "commit 0", "start 99", "commit 99");
    }

    @Test
    void aShortTimeoutEndsBehindALongOne() {
        call("first", GET);
        var patient = call("patient", Demand.of(Demand.Kind.GET, Duration.ofHours(1)));
        var hurried = call("hurried", GET);
        pass(1100);

        assertThat(hurried).isCompletedExceptionally();
        assertThat(patient).isNotDone();
    }
}
