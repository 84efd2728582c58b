package io.keplerfs.backend.swim;

import io.keplerfs.backend.swim.DropLog.Reason;
import io.keplerfs.backend.swim.EnvelopeCodec.Envelope;
import io.keplerfs.base.net.Lobby;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to other nodes and answers theirs, each over a TCP connection of its own: {@code u32 length, envelope} each
 * way. The answer to a request that cannot be opened has the length 0, which tells a stranger nothing about the secret.
 * A caller waits in the {@link Lobby}, and gets a thread when the first piece of its envelope was good. Thread-safe.
 *
 * <p>For maintainers: sockets block, and a peer may stop reading or writing at any byte. So each socket has one deadline. The
 * membership's thread calls {@link #closeOverdue} again and again, which closes the expired sockets and so ends the blocked
 * calls.
 *
 * <p>An envelope has at most 10 MiB here, and a connection lasts at most 10 s. A node reads the second piece only after
 * it could open the first. At most 512 connections may wait for their first piece. All requests of several pieces
 * together may have 20 MiB.
 */
final class TcpExchanges implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(TcpExchanges.class);

    /** Enough for ten megabytes on a slow link. A failed exchange is repeated. */
    private static final long DEADLINE_NANOS = Duration.ofSeconds(10).toNanos();

    /** An address that drops packets must not hold a thread for long. */
    private static final int CONNECT_MILLIS = 2_000;

    private static final int MAX_ASKING = 8;
    private static final int MAX_WAITING_TO_ASK = 256;

    private static final int MAX_ANSWERING = 16;

    /** For all requests of more than one piece. It bounds the memory even without a secret, when anybody can send them. */
    private static final int LONG_REQUESTS_BYTES = 2 * GossipCodec.MAX_STREAM_BYTES;

    /** A long request counts at least this much, so that half of the threads are left for joins and pings. */
    private static final int LEAST_SHARE_BYTES = LONG_REQUESTS_BYTES / (MAX_ANSWERING / 2);

    private final Semaphore longRequests = new Semaphore(LONG_REQUESTS_BYTES);
    private final EnvelopeCodec codec;
    private final AddressResolver resolver;
    private final TrafficCounters counters;
    private final LongSupplier nanoClock;
    private final ThreadPoolExecutor asking;
    private final ThreadPoolExecutor answering;
    private final Map<Socket, Long> deadlines = new ConcurrentHashMap<>();
    private volatile boolean closed;

    TcpExchanges(
            EnvelopeCodec codec,
            AddressResolver resolver,
            TrafficCounters counters,
            LongSupplier nanoClock,
            ThreadFactory threads) {
        this.codec = codec;
        this.resolver = resolver;
        this.counters = counters;
        this.nanoClock = nanoClock;
        asking = new ThreadPoolExecutor(
                MAX_ASKING, MAX_ASKING, 5, TimeUnit.SECONDS, new LinkedBlockingQueue<>(MAX_WAITING_TO_ASK), threads);
        asking.allowCoreThreadTimeOut(true);
        answering = new ThreadPoolExecutor(0, MAX_ANSWERING, 5, TimeUnit.SECONDS, new SynchronousQueue<>(), threads);
    }

    /**
     * Passes the envelope with the {@link GossipMessage.Reply}, or null, to {@code done} on any thread. Never waits.
     *
     * @param refused called instead if one of the two nodes cannot open the message of the other
     */
    void ask(GossipAddress address, Envelope request, Consumer<@Nullable Envelope> done, Runnable refused) {
        counters.exchangesAsked.increment();
        if (!run(() -> askNow(address, request, done, refused))) {
            done.accept(null);
        }
    }

    /** Allows this many requests in progress beyond the usual number. */
    void allowFurther(int requests) {
        int threads = MAX_ASKING + requests;
        // The pool refuses a core size above its maximum, also between two calls.
        asking.setMaximumPoolSize(Math.max(threads, asking.getCorePoolSize()));
        asking.setCorePoolSize(threads);
        asking.setMaximumPoolSize(threads);
    }

    /** Runs a task that may wait for the network. Returns false if too many are waiting. */
    boolean run(Runnable task) {
        try {
            asking.execute(task);
            return true;
        } catch (RejectedExecutionException full) {
            counters.overloaded.increment();
            return false;
        }
    }

    private void askNow(GossipAddress address, Envelope request, Consumer<@Nullable Envelope> done, Runnable refused) {
        Envelope reply = null;
        boolean isRefused = false;
        Socket socket = new Socket();
        try (socket) {
            limit(socket);
            byte[] sealed = codec.encode(request); // before the connect, to be in the lobby for a moment only
            socket.connect(resolver.resolve(address), CONNECT_MILLIS);
            socket.setTcpNoDelay(true);
            write(socket, sealed);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            int length = checkLength(in.readInt(), address);
            byte[] start = new byte[startBytes(length)];
            in.readFully(start);
            Seal.Opened opened = length == 0 ? null : codec.open(start, length, address);
            Envelope envelope = opened == null ? null : readRest(socket, opened, length);
            isRefused = envelope == null;
            if (length == 0) {
                codec.drop(Reason.BROKEN_SEAL, address, "it cannot open the messages of this node");
            } else if (envelope != null && envelope.message() instanceof GossipMessage.Reply) {
                reply = envelope;
            } else {
                refuseKind(envelope, address);
            }
        } catch (IOException failed) {
            log.debug(
                    "{} did not answer a {}: {}",
                    address,
                    request.message().getClass().getSimpleName(),
                    failed.toString());
        } finally {
            deadlines.remove(socket);
        }
        if (reply == null) {
            counters.exchangesFailed.increment();
        }
        if (isRefused) {
            refused.run();
        } else {
            done.accept(reply);
        }
    }

    /**
     * Accepts connections until the socket is closed.
     *
     * @param answerer returns the reply to a request, or null for none; called on several threads
     */
    void serve(Lobby lobby, Function<Envelope, CompletableFuture<@Nullable Envelope>> answerer) {
        Lobby.Protocol requests = new Lobby.Protocol() {
            @Override
            public int openingBytes(ByteBuffer received) {
                return Integer.BYTES + (received.remaining() < Integer.BYTES ? 0 : startBytes(received.getInt()));
            }

            @Override
            public void opened(SocketChannel channel, ByteBuffer opening) throws IOException {
                admit(channel.socket(), opening, answerer);
            }

            @Override
            public void dropped(SocketChannel channel, boolean overdue) {
                (overdue ? counters.overdue : counters.overloaded).increment();
            }
        };
        lobby.run(requests, Duration.ofNanos(DEADLINE_NANOS), nanoClock);
    }

    private void admit(
            Socket caller, ByteBuffer opening, Function<Envelope, CompletableFuture<@Nullable Envelope>> answerer)
            throws IOException {
        int length = checkLength(opening.getInt(), caller.getRemoteSocketAddress());
        byte[] start = new byte[opening.remaining()];
        opening.get(start);
        Seal.Opened opened = codec.open(start, length, caller.getRemoteSocketAddress());
        if (opened == null) {
            write(caller, new byte[0]);
            caller.close();
        } else if (!startAnswer(length, () -> answerNow(caller, opened, length, answerer))) {
            counters.overloaded.increment();
            caller.close();
        }
    }

    /** Returns false if there is no thread or no memory for a request of this length. */
    private boolean startAnswer(int length, Runnable answer) {
        int share = length <= Seal.START_BYTES ? 0 : Math.max(length, LEAST_SHARE_BYTES);
        if (!longRequests.tryAcquire(share)) {
            return false;
        }
        try {
            answering.execute(() -> {
                try {
                    answer.run();
                } finally {
                    longRequests.release(share);
                }
            });
            return true;
        } catch (RejectedExecutionException full) {
            longRequests.release(share);
            return false;
        }
    }

    private void answerNow(
            Socket caller,
            Seal.Opened opened,
            int length,
            Function<Envelope, CompletableFuture<@Nullable Envelope>> answerer) {
        try (caller) {
            limit(caller);
            caller.setTcpNoDelay(true);
            Envelope envelope = readRest(caller, opened, length);
            if (envelope == null) {
                write(caller, new byte[0]);
                return;
            }
            if (!(envelope.message() instanceof GossipMessage.Request)) {
                refuseKind(envelope, caller.getRemoteSocketAddress());
                return;
            }
            Envelope reply = answerer.apply(envelope).get(DEADLINE_NANOS, TimeUnit.NANOSECONDS);
            if (reply != null) {
                write(caller, codec.encode(reply));
                counters.exchangesAnswered.increment();
            }
        } catch (IOException | ExecutionException | TimeoutException failed) {
            log.debug("no answer for {}: {}", caller, failed.toString());
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } finally {
            deadlines.remove(caller);
        }
    }

    private void refuseKind(@Nullable Envelope envelope, Object from) {
        if (envelope != null) {
            String kind = envelope.message().getClass().getSimpleName();
            codec.drop(Reason.MALFORMED, from, "a " + kind + " is not allowed on this side of a connection");
        }
    }

    private void write(Socket socket, byte[] bytes) throws IOException {
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        out.writeInt(bytes.length);
        // The JDK keeps a direct buffer per thread, as large as its largest write.
        for (int done = 0; done < bytes.length; done += Seal.START_BYTES) {
            out.write(bytes, done, Math.min(Seal.START_BYTES, bytes.length - done));
        }
        out.flush();
        counters.streamBytesSent.add(Integer.BYTES + bytes.length);
    }

    private static boolean isAllowed(int length) {
        return length >= 0 && length <= GossipCodec.MAX_STREAM_BYTES;
    }

    /** Returns how many bytes of an envelope a node reads before it decides about the rest. */
    private static int startBytes(int length) {
        return isAllowed(length) ? Math.min(length, Seal.START_BYTES) : 0;
    }

    private int checkLength(int length, Object from) throws IOException {
        if (!isAllowed(length)) {
            codec.drop(length < 0 ? Reason.MALFORMED : Reason.OVERSIZED, from, "it announces " + length + " bytes");
            throw new IOException("a message of " + length + " bytes was announced, at most "
                    + GossipCodec.MAX_STREAM_BYTES + " are allowed");
        }
        return length;
    }

    private @Nullable Envelope readRest(Socket socket, Seal.Opened opened, int length) throws IOException {
        Envelope envelope = codec.decode(opened, socket.getInputStream(), socket.getRemoteSocketAddress());
        counters.streamBytesReceived.add(Integer.BYTES + length);
        return envelope;
    }

    /** The caller removes the socket from {@link #deadlines} when it is done. */
    private void limit(Socket socket) throws IOException {
        deadlines.put(socket, nanoClock.getAsLong() + DEADLINE_NANOS);
        // Checked after the socket was added. So either close() sees the socket, or this check sees that it was called.
        if (closed) {
            throw new IOException("this node is closing");
        }
    }

    boolean hasOpenSockets() {
        return !deadlines.isEmpty();
    }

    void closeOverdue(long nowNanos) {
        deadlines.forEach((socket, deadline) -> {
            if (deadline - nowNanos <= 0 && deadlines.remove(socket, deadline)) {
                counters.overdue.increment();
                close(socket);
            }
        });
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException failed) {
            log.debug("closing {}", socket, failed);
        }
    }

    /** Ends all running exchanges and their threads. */
    @Override
    public void close() {
        closed = true;
        asking.shutdownNow();
        answering.shutdownNow();
        deadlines.keySet().forEach(TcpExchanges::close);
    }

    /** Returns whether every thread ended in time. */
    boolean awaitEnd(long nanos) throws InterruptedException {
        return asking.awaitTermination(nanos, TimeUnit.NANOSECONDS)
                && answering.awaitTermination(nanos, TimeUnit.NANOSECONDS);
    }
}
