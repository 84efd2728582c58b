package io.keplerfs.follow.s3;

import io.keplerfs.base.wire.BlockStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The body of an answer, for one reader. The stream of the JDK would wait for ever for a server that stalls after its headers. */
final class AnswerStream extends BlockStream implements HttpResponse.BodySubscriber<InputStream> {
    /** Buffers, or the end of the body. */
    private record Arrival(
            List<ByteBuffer> buffers,
            boolean isEnd,
            @Nullable Throwable failure) {}

    private final Duration stall;

    /** Has at most one arrival with buffers, because the reader asks for one at a time. */
    private final BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();

    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private final Queue<ByteBuffer> unread = new ArrayDeque<>();
    private boolean isAtEnd;

    AnswerStream(Duration stall) {
        this.stall = stall;
    }

    @Override
    public CompletionStage<InputStream> getBody() {
        return CompletableFuture.completedFuture(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription value) {
        subscription.complete(value);
        value.request(1);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        arrivals.add(new Arrival(buffers, false, null));
    }

    @Override
    public void onError(Throwable failure) {
        arrivals.add(new Arrival(List.of(), true, failure));
    }

    @Override
    public void onComplete() {
        arrivals.add(new Arrival(List.of(), true, null));
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, into.length);
        while (length > 0) {
            ByteBuffer buffer = unread.peek();
            if (buffer == null && isAtEnd) {
                return -1;
            } else if (buffer == null) {
                take();
            } else if (buffer.hasRemaining()) {
                int count = Math.min(length, buffer.remaining());
                buffer.get(into, offset, count);
                return count;
            } else {
                unread.remove();
            }
        }
        return 0;
    }

    private void take() throws IOException {
        Arrival arrival;
        try {
            arrival = arrivals.poll(stall.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while reading an answer");
        }
        if (arrival == null) {
            throw new HttpTimeoutException("its answer has stalled for " + stall.toSeconds() + " s");
        } else if (arrival.failure() != null) {
            throw new IOException("its answer broke off", arrival.failure());
        }
        unread.addAll(arrival.buffers());
        isAtEnd = arrival.isEnd();
        if (!isAtEnd) {
            subscription.join().request(1);
        }
    }

    /** Ends the connection, unless the body was read to its end. */
    @Override
    public void close() {
        if (!isAtEnd) {
            subscription.thenAccept(Flow.Subscription::cancel);
        }
    }
}
