package io.keplerfs.files.context;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Patience;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.VersionId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class ApplicationCallsTest {
    private final ApplicationCalls calls = TestCalls.of("a");

    @Test
    void aWriteThatLosesItsThreadsMayStillAppearOnceItsCommitHasBegun() {
        assertThatThrownBy(rejected(call -> call.beginCommit(VersionId.notBefore(1, 2)))::join)
                .hasCauseInstanceOf(IndeterminateException.class);
        assertThatThrownBy(rejected(call -> {})::join).hasCauseInstanceOf(UnavailableException.class);
    }

    private CompletableFuture<Object> rejected(Consumer<CallContext> before) {
        CallContext call = new CallContext(calls, new SimProcess(new SimLoop(1), 0), Demand.OTHER, Patience.ENDLESS);
        before.accept(call);
        return calls.track(
                new CompletableFuture<>(), Runnable::run, call, () -> failedFuture(new RejectedExecutionException()));
    }
}
