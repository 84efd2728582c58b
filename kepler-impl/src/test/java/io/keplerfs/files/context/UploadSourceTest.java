package io.keplerfs.files.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Patience;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UploadSourceTest {
    private static final VersionId VERSION = new VersionId(new UUID(0, 7));

    private final CallerThread caller = new CallerThread();
    private final CallContext call =
            new CallContext(TestCalls.of("a"), new SimProcess(new SimLoop(1), 0), Demand.EXEMPT, Patience.ENDLESS);

    private UploadSource onCaller(InputStream in) {
        Executor none = task -> {};
        return new UploadSource(
                new PutContent.Stream(in, caller),
                PutOptions.defaults(),
                call,
                new NodeContext.Workers(none, none, none));
    }

    @AfterEach
    void clearTheInterrupt() {
        Thread.interrupted();
    }

    @Test
    void theThreadThatWaitsReadsTheStream() throws Exception {
        Thread[] reader = {null};
        InputStream in = new ByteArrayInputStream(new byte[5]) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
                reader[0] = Thread.currentThread();
                return super.read(target, offset, length);
            }
        };
        UploadSource source = onCaller(in);
        CompletableFuture<byte[]> first = source.first(10);
        assertThat(first).isNotDone();

        assertThat(caller.waitFor(first)).hasSize(5);
        assertThat(reader[0]).isSameAs(Thread.currentThread());
        assertThat(source.first(10))
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .havingRootCause()
                .isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void theCallerGetsTheExceptionOfItsOwnStream() {
        IOException broken = new IOException("cable");
        UploadSource source = onCaller(new InputStream() {
            @Override
            public int read() throws IOException {
                throw broken;
            }
        });
        CompletableFuture<byte[]> first = source.first(10);

        assertThatThrownBy(() -> caller.waitFor(first)).isSameAs(broken);
    }

    @Test
    void anOutcomeKeepsItsType() {
        CompletableFuture<?> put = CompletableFuture.failedFuture(new NotFoundException("no such bucket"));
        assertThatThrownBy(() -> caller.waitFor(put)).isInstanceOf(NotFoundException.class);
    }

    @Test
    void aPutThatIsInterruptedBeforeItsCommitIsCancelled() {
        UploadSource source = onCaller(InputStream.nullInputStream());
        AtomicReference<Throwable> cancelled = new AtomicReference<>();
        call.onCancel(cancelled::set);
        CompletableFuture<byte[]> leftOver = source.first(10);
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> caller.waitFor(call.newWrite())).isInstanceOf(UnavailableException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(call.beginCommit(VERSION)).isCompletedExceptionally();
        assertThat(cancelled).doesNotHaveValue(null);
        assertThat(leftOver).isCompletedExceptionally();
    }

    @Test
    void aCallerThatIsInterruptedDuringTheCommitLearnsTheVersion() {
        AtomicReference<Throwable> cancelled = new AtomicReference<>();
        call.onCancel(cancelled::set);
        assertThat(call.beginCommit(VERSION)).isCompleted();
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> caller.waitFor(call.newWrite()))
                .isInstanceOfSatisfying(
                        IndeterminateException.class,
                        maybe -> assertThat(maybe.version()).isEqualTo(VERSION));
        assertThat(cancelled).hasValue(null);
    }
}
