package io.keplerfs.base.net;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections and collects the first bytes of each, its opening, all on one thread. So a stranger who is silent or slow
 * costs a socket and a small buffer.
 *
 * <p>A full lobby closes its oldest connection. A member sends its opening right behind the connect, so it leaves long before
 * it is the oldest. Addresses play no part, because strangers may have many, or share one with members.
 */
public final class Lobby implements Closeable {
    /** With the largest openings, those of gossip, these connections hold 8 MiB. */
    public static final int CAPACITY = 512;

    private static final Logger log = LoggerFactory.getLogger(Lobby.class);

    /** Connections that the kernel holds while this thread is busy. Linux allows no more by default. */
    private static final int BACKLOG = 4096;
    /** Far below the capacity, so that a connection is read many times before a flood pushes it out. */
    private static final int ACCEPTS_AT_ONCE = 32;
    /** How late a time limit may be noticed, and the pause after a failed accept. */
    private static final Duration TICK = Duration.ofMillis(100);

    /** The protocol of a port. Its methods run on the thread of the lobby and must not wait. */
    public interface Protocol {
        /** Returns the length of the opening, as far as these first bytes tell it. The length must have a small limit. */
        int openingBytes(ByteBuffer received);

        /** Takes over a connection, which is blocking from now on. The lobby closes it if this method throws. */
        void opened(SocketChannel channel, ByteBuffer opening) throws IOException;

        /** Learns that a connection is about to be closed, because it is overdue or else because the lobby is full. */
        void dropped(SocketChannel channel, boolean overdue);
    }

    private final ServerSocketChannel server;
    private final Selector selector;
    /** The oldest first. Confined to the thread of {@link #run}. */
    private final Set<Guest> guests = new LinkedHashSet<>();

    private static final class Guest {
        final SocketChannel channel;
        final long sinceNanos;
        ByteBuffer bytes = ByteBuffer.allocate(0);

        Guest(SocketChannel channel, long sinceNanos) {
            this.channel = channel;
            this.sinceNanos = sinceNanos;
        }
    }

    private Lobby(ServerSocketChannel server, Selector selector) {
        this.server = server;
        this.selector = selector;
    }

    public static Lobby bind(InetSocketAddress address) throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open();
        try {
            server.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            server.bind(address, BACKLOG).configureBlocking(false);
            return new Lobby(server, Selector.open());
        } catch (IOException | RuntimeException failed) {
            close(server);
            throw failed;
        }
    }

    public int port() {
        return server.socket().getLocalPort();
    }

    /**
     * Serves the port until it is closed.
     *
     * @param patience time from the connect to the last byte of the opening
     */
    public void run(Protocol protocol, Duration patience, LongSupplier nanoClock) {
        try {
            register(server, SelectionKey.OP_ACCEPT, null);
            while (!Thread.currentThread().isInterrupted()) {
                List<SelectionKey> ready = new ArrayList<>();
                selector.select(ready::add, guests.isEmpty() ? 0 : TICK.toMillis());
                long now = nanoClock.getAsLong();
                for (SelectionKey key : ready) {
                    if (key.attachment() instanceof Guest guest) {
                        read(guest, key, protocol);
                    } else {
                        accept(protocol, now);
                    }
                }
                while (!guests.isEmpty() && now - guests.iterator().next().sinceNanos >= patience.toNanos()) {
                    dropOldest(protocol, true);
                }
            }
        } catch (ClosedSelectorException | CancelledKeyException | ClosedChannelException closed) {
            log.debug("port {} is closed", port());
        } catch (IOException failed) {
            throw new UncheckedIOException("cannot wait for connections at port " + port(), failed);
        } finally {
            guests.forEach(guest -> close(guest.channel));
        }
    }

    /** Excludes {@link #close}, because the close of a selector can throw a NullPointerException while a channel registers. */
    private synchronized void register(SelectableChannel channel, int operations, @Nullable Guest guest)
            throws ClosedChannelException {
        channel.register(selector, operations, guest);
    }

    private void accept(Protocol protocol, long nowNanos) throws ClosedChannelException {
        try {
            for (int i = 0; i < ACCEPTS_AT_ONCE; i++) {
                SocketChannel channel = server.accept();
                if (channel == null) {
                    return;
                }
                if (guests.size() >= CAPACITY) {
                    dropOldest(protocol, false);
                }
                Guest guest = new Guest(channel, nowNanos);
                guests.add(guest);
                register(channel.configureBlocking(false), SelectionKey.OP_READ, guest);
            }
        } catch (ClosedChannelException closed) {
            throw closed;
        } catch (IOException failed) {
            // The usual cause is a lack of file descriptors.
            if (guests.isEmpty()) {
                log.warn("cannot accept a connection at port {}, trying again: {}", port(), failed.toString());
                LockSupport.parkNanos(TICK.toNanos());
            } else {
                dropOldest(protocol, false);
            }
        }
    }

    private void read(Guest guest, SelectionKey key, Protocol protocol) {
        try {
            if (readOpening(guest, protocol)) {
                guests.remove(guest);
                key.cancel();
                guest.channel.configureBlocking(true);
                protocol.opened(guest.channel, guest.bytes.flip());
            }
        } catch (IOException ended) {
            log.trace("{} ends: {}", guest.channel, ended.getMessage());
            remove(guest);
        } catch (RuntimeException bug) {
            log.error("{} is closed after an unexpected failure", guest.channel, bug);
            remove(guest);
        }
    }

    /** Returns whether the opening is complete. Reads no byte behind it. */
    private static boolean readOpening(Guest guest, Protocol protocol) throws IOException {
        while (true) {
            int needed = protocol.openingBytes(guest.bytes.duplicate().flip());
            if (needed <= guest.bytes.position()) {
                return true;
            }
            if (needed > guest.bytes.capacity()) {
                guest.bytes = ByteBuffer.allocate(needed).put(guest.bytes.flip());
            }
            int count = guest.channel.read(guest.bytes);
            if (count < 0) {
                throw new EOFException("the caller left before its opening was complete");
            } else if (count == 0) {
                return false;
            }
        }
    }

    private void dropOldest(Protocol protocol, boolean overdue) {
        Guest oldest = guests.iterator().next();
        protocol.dropped(oldest.channel, overdue);
        remove(oldest);
    }

    private void remove(Guest guest) {
        guests.remove(guest);
        close(guest.channel);
    }

    /** Frees the port and ends {@link #run}. Thread-safe. */
    @Override
    public synchronized void close() {
        close(selector);
        close(server);
    }

    private static void close(Closeable socket) {
        try {
            socket.close();
        } catch (IOException failed) {
            log.debug("closing {} failed", socket, failed);
        }
    }
}
