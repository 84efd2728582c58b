package io.keplerfs.backend.tcp;

import io.keplerfs.spi.Lane;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes frames on a socket after its {@link Greeting}, and remembers when bytes last moved. One thread reads and one
 * writes. Any thread may end the connection, which wakes both.
 */
final class Connection {
    static final String SECRET_REMOVED = "the cluster secret with which it was opened was removed";

    /** @param isPlanned whether no call needed the connection any more */
    private record End(String reason, boolean isPlanned) {}

    private final TransportContext context;
    private final Handshake.Greeted greeted;
    private final FrameReader reader;
    private final FrameWriter writer;
    private final AtomicReference<@Nullable End> end = new AtomicReference<>();
    private volatile long lastReceivedNanos;
    private volatile long lastSentNanos;
    private volatile long awaitingSinceNanos;
    private volatile long endedNanos;

    Connection(TransportContext context, Handshake.Greeted greeted, Lane lane) {
        this.context = context;
        this.greeted = greeted;
        reader = new FrameReader(greeted.channel(), lane, () -> lastReceivedNanos = context.now());
        writer = new FrameWriter(greeted.channel(), () -> lastSentNanos = context.now());
        lastReceivedNanos = context.now();
        lastSentNanos = lastReceivedNanos;
        awaitingSinceNanos = lastReceivedNanos;
    }

    FrameReader reader() {
        return reader;
    }

    FrameWriter writer() {
        return writer;
    }

    long lastReceivedNanos() {
        return lastReceivedNanos;
    }

    long lastSentNanos() {
        return lastSentNanos;
    }

    /** Returns when bytes last moved in either direction. */
    long lastMovedNanos() {
        return lastReceivedNanos - lastSentNanos > 0 ? lastReceivedNanos : lastSentNanos;
    }

    /** Called before a request is sent. */
    void expectAnswer() {
        if (lastReceivedNanos - awaitingSinceNanos >= 0) {
            awaitingSinceNanos = context.now();
        }
    }

    /** Returns whether the peer owes an answer and has sent no byte for too long. */
    boolean isSilent() {
        long since = awaitingSinceNanos;
        return lastReceivedNanos - since < 0 && context.passed(context.timings().silence(), since);
    }

    /** Returns whether this node no longer accepts the secret of the greeting. */
    boolean hasRemovedSecret() {
        return hasFormerSecret() && !context.keys().get().secrets().contains(greeted.secret());
    }

    /** Returns whether this node would greet with another secret now. */
    boolean hasFormerSecret() {
        List<String> secrets = context.keys().get().secrets();
        return !greeted.secret().equals(secrets.isEmpty() ? "" : secrets.get(0));
    }

    /** Closes the socket. The first call returns true, and its reason is kept. */
    boolean end(String reason) {
        return end(new End(reason, false));
    }

    /** Ends a connection that no call needs. */
    boolean retire() {
        return end(new End("unused", true));
    }

    private boolean end(End how) {
        if (!ended()) {
            endedNanos = context.now();
        }
        boolean first = end.compareAndSet(null, how);
        if (first) {
            Sockets.close(greeted.channel());
        }
        return first;
    }

    boolean ended() {
        return end.get() != null;
    }

    /** Only after the connection has ended. */
    long endedNanos() {
        return endedNanos;
    }

    boolean isRetired() {
        End how = end.get();
        return how != null && how.isPlanned;
    }

    String endReason() {
        End how = end.get();
        return how == null ? "still open" : how.reason;
    }
}
