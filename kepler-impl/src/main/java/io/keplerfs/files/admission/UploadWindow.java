package io.keplerfs.files.admission;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the uploads of a node read their streams no faster than their chunks leave. The window holds the chunks that are being read or
 * are not yet durable, and is as large as what the owners store within its horizon. So a put ends soon after its last byte was read.
 * Confined to the loop.
 *
 * <p>The oldest upload is served first. An upload whose caller's time already runs goes before it.
 */
public final class UploadWindow implements NodeBudget.Limit {
    /** Far above the time for a sync, and far below the 24 s that a put has after the end of its request. */
    private static final Duration HORIZON = Duration.ofSeconds(4);

    /** The size before the first measurement. */
    private static final int FIRST_CHUNKS = 3;

    /** One chunk travels while the other is read or synced. */
    private static final int LEAST_CHUNKS = 2;

    /** After so many chunks an upload goes to the end of the line, so that a large one holds up nobody for long. */
    private static final int CHUNKS_PER_TURN = 2;

    /** With more uploads waiting, slow streams open the window. Otherwise it would take minutes to try a thousand of them. */
    private static final int CROWD = 16;

    private static final Duration SWEEP_INTERVAL = Duration.ofMillis(100);

    /** The speed of a stream is judged over this time. */
    private static final long LOOK_NANOS = Duration.ofMillis(200).toNanos();

    private final int chunkBytes;
    private final Duration horizon;
    private final long mostBytes;
    private final NavigableSet<Place> waiting = new TreeSet<>(Comparator.comparingLong(place -> place.number));
    private final Set<Place> reading = new LinkedHashSet<>();

    private long limitBytes;
    private long usedBytes;

    /** The part of {@link #usedBytes} that has jumped the line. */
    private long urgentBytes;

    private long durableBytes;
    private long durableAtNanos;

    /** Begins above the number of an upload that has never waited, or that one would take another out of the line when it leaves. */
    private long numbers = 1;

    private boolean sweeps;
    private long refused;

    /** For other threads than the loop. */
    private volatile NodeBudget.Load load = new NodeBudget.Load(0, 0, 0);

    UploadWindow(int chunkBytes) {
        this(chunkBytes, HORIZON, Long.MAX_VALUE);
    }

    /** @param mostBytes the size beyond which the window does not grow, however fast the owners are */
    UploadWindow(int chunkBytes, Duration horizon, long mostBytes) {
        this.chunkBytes = chunkBytes;
        this.horizon = horizon;
        this.mostBytes = mostBytes;
        this.limitBytes = (long) FIRST_CHUNKS * chunkBytes;
    }

    @Override
    public NodeBudget.Load load() {
        return load;
    }

    /**
     * Returns the place of a new upload, which must {@linkplain Place#leave leave} it.
     *
     * @param readBytes how much of its stream was read so far
     */
    public Place enter(Loop loop, PutOptions options, UploadWait wait, LongSupplier readBytes) {
        return new Place(loop, options, wait, readBytes);
    }

    /**
     * Runs an upload that has all its bytes and sends them at once. Thread-safe.
     *
     * @param upload starts on the loop when the window has room, and must not throw
     */
    public <T> CompletableFuture<T> inTurn(
            Loop loop, PutOptions options, UploadWait wait, int bytes, Supplier<CompletableFuture<T>> upload) {
        Place place = enter(loop, options, wait, () -> bytes);
        return CompletableFuture.completedFuture(place)
                .thenComposeAsync(
                        entered -> place.awaitRoom().thenCompose(room -> {
                            CompletableFuture<T> stored = upload.get();
                            place.sent(bytes, stored);
                            return stored;
                        }),
                        loop::execute);
    }

    /** What one chunk takes of the window. */
    private final class Share {
        private final boolean urgent;
        private long bytes;

        Share(boolean urgent) {
            this.urgent = urgent;
            resize(chunkBytes);
        }

        void resize(long newBytes) {
            usedBytes += newBytes - bytes;
            urgentBytes += urgent ? newBytes - bytes : 0;
            bytes = newBytes;
        }
    }

    /** One upload. For each chunk it calls {@link #awaitRoom}, {@link #beginRead} and {@link #sent}. */
    public final class Place {
        private final Loop loop;
        private final PutOptions options;
        private final UploadWait wait;
        private final LongSupplier readBytes;

        private CompletableFuture<Boolean> room = CompletableFuture.completedFuture(true);
        private @Nullable Share share;
        private long number;
        private long chunks;
        private long askedNanos;
        private long lookedNanos;
        private long lookedBytes;
        private boolean wasSlow;

        private Place(Loop loop, PutOptions options, UploadWait wait, LongSupplier readBytes) {
            this.loop = loop;
            this.options = options;
            this.wait = wait;
            this.readBytes = readBytes;
        }

        /** Completes when the next chunk may be read. Only the first chunk of an upload can be refused. */
        public CompletableFuture<Boolean> awaitRoom() {
            if (options.durability() == Durability.FAST) {
                return room; // its chunks stay on this node
            }
            if (chunks % CHUNKS_PER_TURN == 0) {
                number = numbers++;
            }
            room = new CompletableFuture<>();
            askedNanos = loop.nanoTime();
            waiting.add(this);
            admit();
            sweepLater(loop);
            return room;
        }

        /** Notes that the upload has a place for the bytes, and from now on waits only for its stream. */
        public void beginRead() {
            if (share != null) {
                lookedNanos = loop.nanoTime();
                lookedBytes = readBytes.getAsLong();
                reading.add(this);
            }
        }

        /** Notes that the stream has delivered the chunk. */
        public void endRead() {
            if (reading.remove(this) && share != null) {
                share.resize(chunkBytes);
            }
        }

        /** Keeps the chunk in the window until it is durable or has failed. */
        public void sent(int bytes, CompletableFuture<?> durable) {
            Share sent = share;
            if (sent == null) {
                return;
            }
            share = null;
            sent.resize(bytes);
            long sentNanos = loop.nanoTime();
            long durableBefore = durableBytes;
            loop.when(durable, (done, failure) -> {
                sent.resize(0);
                if (failure == null) {
                    durableBytes += bytes;
                    durableAtNanos = loop.nanoTime();
                    adapt(bytes, durableBytes - durableBefore, durableAtNanos - sentNanos);
                }
                admit();
            });
            admit();
        }

        /** The upload reads no more. */
        public void leave() {
            waiting.remove(this);
            reading.remove(this);
            if (share != null) {
                share.resize(0);
                share = null;
                admit();
            }
        }

        /** A stream that would not fill its chunk within the horizon is no load for the links, and must not hold up others. */
        private void lookAtStream(long nowNanos) {
            if (share == null || nowNanos - lookedNanos < LOOK_NANOS) {
                return;
            }
            long bytes = readBytes.getAsLong();
            boolean slow = perHorizon(bytes - lookedBytes, nowNanos - lookedNanos) < chunkBytes;
            share.resize(slow ? 0 : chunkBytes);
            if (slow && !wasSlow && waiting.size() > CROWD) {
                limitBytes += chunkBytes;
            }
            wasSlow |= slow;
            lookedNanos = nowNanos;
            lookedBytes = bytes;
        }

        /** Returns null if the upload may wait on. While chunks leave, it may wait for longer than its timeout. */
        private @Nullable String whyHopeless(long nowNanos, long oldestAskedNanos) {
            long waitedNanos = nowNanos - askedNanos;
            long timeoutNanos = options.timeout().toNanos();
            if (chunks > 0) {
                return null;
            } else if (waitedNanos >= timeoutNanos && nowNanos - durableAtNanos >= timeoutNanos) {
                return "none of its chunks was stored for " + options.timeout().toMillis() + " ms";
            } else if (wait.isUrgent()) {
                return waitedNanos > wait.patience().nanosLeft() ? "the put would not end in time" : null;
            }
            return wait.cameTooLate(oldestAskedNanos)
                    ? "other puts have waited for more than "
                            + options.timeout().toMillis() + " ms"
                    : null;
        }
    }

    private long perHorizon(long bytes, long nanos) {
        return (long) ((double) bytes * horizon.toNanos() / Math.max(1, nanos));
    }

    /**
     * Follows the rate at which chunks became durable while this one was on its way. The window shrinks at once, but grows step by step,
     * because one chunk may have been quick by chance.
     */
    private void adapt(int bytes, long bytesMeanwhile, long takenNanos) {
        long grown =
                Math.min(mostBytes, limitBytes + (waiting.isEmpty() ? bytes : Math.min(limitBytes, Integer.MAX_VALUE)));
        limitBytes =
                Math.max((long) LEAST_CHUNKS * chunkBytes, Math.min(grown, perHorizon(bytesMeanwhile, takenNanos)));
    }

    private void admit() {
        while (usedBytes < limitBytes && !waiting.isEmpty()) {
            Place next = next();
            boolean jumps = !next.equals(waiting.first());
            waiting.remove(next);
            next.share = new Share(jumps);
            next.chunks++;
            next.room.complete(true);
        }
        load = new NodeBudget.Load(Math.min(1, (double) usedBytes / limitBytes), waiting.size(), refused);
    }

    /** Urgent uploads get half of the window at most, so that a flood of small puts cannot starve the large ones. */
    private Place next() {
        if (waiting.size() > 1 && urgentBytes < limitBytes / 2) {
            for (Place place : waiting) {
                if (place.wait.isUrgent()) {
                    return place;
                }
            }
        }
        return waiting.first();
    }

    private void sweepLater(Loop loop) {
        if (!waiting.isEmpty() && !sweeps) {
            sweeps = true;
            loop.schedule(SWEEP_INTERVAL, () -> sweep(loop));
        }
    }

    private void sweep(Loop loop) {
        long nowNanos = loop.nanoTime();
        reading.forEach(place -> place.lookAtStream(nowNanos));
        admit();
        long longestWaitNanos = waiting.stream()
                .mapToLong(place -> nowNanos - place.askedNanos)
                .max()
                .orElse(0);
        for (Place place : List.copyOf(waiting)) {
            String why = place.whyHopeless(nowNanos, nowNanos - longestWaitNanos);
            if (why != null) {
                waiting.remove(place);
                refused++;
                place.room.completeExceptionally(Demand.of(Demand.Kind.WRITE, place.options)
                        .refusal("this node gets uploads faster than it can pass them on: " + why));
            }
        }
        admit();
        sweeps = false;
        sweepLater(loop);
    }
}
