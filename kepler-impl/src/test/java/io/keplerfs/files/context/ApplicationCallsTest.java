package io.keplerfs.files.context;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ApplicationCallsTest {
    private final ApplicationCalls calls = TestCalls.of("a");

    @Test
    void aWriteThatLosesItsThreadsMayStillAppearOnceItsCommitHasBegun() {
        assertThatThrownBy(rejected(calls.writing(completedFuture(VersionId.notBefore(1, 2))))::join)
                .hasCauseInstanceOf(IndeterminateException.class);
        assertThatThrownBy(rejected(calls.writing(new CompletableFuture<>()))::join)
                .hasCauseInstanceOf(UnavailableException.class);
    }

    private CompletableFuture<Object> rejected(Supplier<KeplerException> ifCutOff) {
        return calls.track(
                new CompletableFuture<>(),
                Runnable::run,
                Duration.ofSeconds(30),
                ifCutOff,
                () -> failedFuture(new RejectedExecutionException()));
    }
}
