package io.keplerfs.files.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.ProgressListener;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UploadSourceTest {
    private static final VersionId VERSION = new VersionId(new UUID(0, 7));

    private final ApplicationCalls calls = TestCalls.of("a");

    private UploadSource onCaller(InputStream in) {
        return new UploadSource("photos/a", in, ProgressListener.NONE, calls, null);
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

        assertThat(source.waitFor(first)).hasSize(5);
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

        assertThatThrownBy(() -> source.waitFor(first)).isSameAs(broken);
    }

    @Test
    void anOutcomeKeepsItsType() {
        CompletableFuture<?> put = CompletableFuture.failedFuture(new NotFoundException("no such bucket"));
        assertThatThrownBy(() -> onCaller(InputStream.nullInputStream()).waitFor(put))
                .isInstanceOf(NotFoundException.class);
    }

    @Test
    void aPutThatIsInterruptedBeforeItsCommitIsCancelled() {
        UploadSource source = onCaller(InputStream.nullInputStream());
        AtomicReference<Throwable> cancelled = new AtomicReference<>();
        source.onCancel(cancelled::set);
        CompletableFuture<byte[]> leftOver = source.first(10);
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> source.waitFor(new CompletableFuture<>())).isInstanceOf(UnavailableException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(source.beginCommit(VERSION)).isCompletedExceptionally();
        assertThat(cancelled).doesNotHaveValue(null);
        assertThat(leftOver).isCompletedExceptionally();
    }

    @Test
    void aCallerThatIsInterruptedDuringTheCommitLearnsTheVersion() {
        UploadSource source = onCaller(InputStream.nullInputStream());
        AtomicReference<Throwable> cancelled = new AtomicReference<>();
        source.onCancel(cancelled::set);
        assertThat(source.beginCommit(VERSION)).isCompleted();
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> source.waitFor(new CompletableFuture<>()))
                .isInstanceOfSatisfying(
                        IndeterminateException.class,
                        maybe -> assertThat(maybe.version()).isEqualTo(VERSION));
        assertThat(cancelled).hasValue(null);
    }
}
