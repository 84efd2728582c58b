package io.keplerfs.cluster.replication;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.replication.ChainRequest.Ticket;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Pin;
import io.keplerfs.values.Measure;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Runs the {@link Chain}s of a coordinator: makes their calls, keeps their time, and takes their receipts. Confined to the loop. */
final class ChainSender {
    private static final Duration WATCH_EVERY = Duration.ofMillis(100);

    private final Loop loop;
    private final Rpc rpc;
    private final ChainSpeeds speeds;
    /** The transfers whose chain has begun, until they end. The oldest comes first. */
    private final Map<Ticket, Transfer> open = new LinkedHashMap<>();

    private final AtomicLong chains = new AtomicLong();
    private final AtomicLong fallbacks = new AtomicLong();

    ChainSender(Loop loop, Rpc rpc) {
        this.loop = loop;
        this.rpc = rpc;
        this.speeds = new ChainSpeeds(rpc.self(), loop::nanoTime);
    }

    /** Starts to take receipts. Call it once, before any message can arrive. */
    void start() {
        rpc.answer(MessageKind.CHUNK_RECEIPT, this::receipt);
    }

    /** Thread-safe. */
    List<Measure> measures() {
        return List.of(
                Measure.counter("kepler_chain_chunks_total", "chunks that were sent along a chain", "", chains.get()),
                Measure.counter(
                        "kepler_chain_fallbacks_total",
                        "owners that were served directly because a chain had ended or stalled",
                        "",
                        fallbacks.get()));
    }

    /** Runs on a thread of the transport. It answers after it has queued the receipt, so the end of the chain comes later. */
    private CompletableFuture<Message> receipt(NodeId from, WireReader head, ByteBuffer body) {
        Ticket ticket = Ticket.read(head);
        Message receipt = new WireWriter().raw(head.raw(head.remaining())).toMessage();
        loop.execute(() -> {
            Transfer transfer = open.get(ticket);
            if (transfer != null) {
                transfer.received(from, receipt);
            }
        });
        return completedFuture(new WireWriter().toMessage());
    }

    /**
     * What a chain carries.
     *
     * @param client knows the stage in which the owners were chosen
     */
    record Cargo(
            ChunkClient client, ChunkRef chunk, HashedChunk hashed, Pin pin, ByteBuffer bytes, int fullChunkBytes) {}

    /** @param askFirst whether the owners get a pin first, so that those that have the chunk are left out */
    Transfer send(Cargo cargo, List<NodeId> owners, boolean askFirst) {
        Transfer transfer = new Transfer(cargo, owners);
        owners.forEach(askFirst ? transfer::pin : transfer::assumeLacking);
        return transfer;
    }

    /** One chunk on its way to several owners. */
    final class Transfer {
        private final Cargo cargo;
        private final Chain chain;
        private final Map<NodeId, CompletableFuture<Void>> outcomes = new TreeMap<>();
        private final CompletableFuture<Void> unread = new CompletableFuture<>();

        /** Null until the chain has begun. */
        private @Nullable ChainRequest request;

        /** When the current hop began, or last moved up in a queue. */
        private ChainSpeeds.Moment progress = speeds.now();

        private Loop.Timer watch = () -> {};
        private int callsThatRead;
        private boolean awaitsHead;

        private Transfer(Cargo cargo, List<NodeId> owners) {
            this.cargo = cargo;
            this.chain = new Chain(owners, speeds::order);
            owners.forEach(owner -> outcomes.put(owner, new CompletableFuture<>()));
        }

        /** Completes like {@link ChunkClient#store} for this owner, but the bytes may still be read. */
        CompletableFuture<Void> outcomeAt(NodeId owner) {
            return Objects.requireNonNull(outcomes.get(owner));
        }

        /** Completes when no call reads the bytes any more, or will. Never fails. */
        CompletableFuture<Void> unread() {
            return unread;
        }

        /** Whether this owner is to get the chunk from one that is slow. Its delay then says nothing about itself. */
        boolean isHeldUp(NodeId owner) {
            return chain.hop()
                    .filter(hop -> hop.to().equals(owner) && !speeds.isSlow(owner))
                    .map(Chain.Hop::from)
                    .filter(speeds::isSlow)
                    .isPresent();
        }

        private void assumeLacking(NodeId owner) {
            run(chain.lacks(owner));
        }

        private void pin(NodeId owner) {
            loop.when(cargo.client().pin(owner, cargo.chunk(), cargo.pin(), true), (has, failure) -> {
                if (Boolean.FALSE.equals(has)) {
                    run(chain.lacks(owner));
                    if (!chain.hasBegun()) {
                        loop.schedule(speeds.waitForPins(owner, cargo.chunk().sizeBytes()), () -> run(chain.begin()));
                    }
                } else {
                    run(chain.answered(owner, failure));
                }
            });
        }

        private void run(List<Chain.Action> actions) {
            actions.forEach(this::run);
            if (chain.isSettled()) {
                watch.cancel();
                if (callsThatRead == 0) {
                    forget();
                }
            }
        }

        private void forget() {
            if (request != null) {
                open.remove(request.ticket());
            }
            unread.complete(null);
        }

        private void run(Chain.Action action) {
            ChunkClient client = cargo.client();
            if (action instanceof Chain.Send send) {
                sendAlong(send.route());
            } else if (action instanceof Chain.Put put) {
                call(put.owner(), client.put(put.owner(), cargo.hashed(), cargo.pin(), cargo.bytes()));
            } else if (action instanceof Chain.FallBack back) {
                fallbacks.incrementAndGet();
                call(back.owner(), client.store(back.owner(), cargo.hashed(), cargo.pin(), cargo.bytes(), false));
            } else if (action instanceof Chain.Settle settle && settle.failure() != null) {
                outcomeAt(settle.owner()).completeExceptionally(settle.failure());
            } else if (action instanceof Chain.Settle settle) {
                outcomeAt(settle.owner()).complete(null);
            }
        }

        private void call(NodeId owner, CompletableFuture<Void> stored) {
            callsThatRead++;
            loop.when(stored, (done, failure) -> {
                callsThatRead--;
                run(chain.answered(owner, failure));
            });
        }

        private void sendAlong(List<NodeId> route) {
            request = new ChainRequest(cargo.hashed(), cargo.pin(), rpc.self(), chains.incrementAndGet(), route);
            open.put(request.ticket(), this);
            speeds.sending(route.get(0));
            awaitsHead = true;
            progress = speeds.now();
            watch = loop.schedule(ChainSpeeds.LEAST_STALL, this::watch);
            callsThatRead++;
            // The fallback finds out what has gone wrong, and with whom. A failure here may be that of any owner.
            loop.when(request.passOn(rpc, cargo.bytes()), (answer, failure) -> {
                callsThatRead--;
                if (awaitsHead) {
                    awaitsHead = false;
                    speeds.lost(route.get(0));
                }
                run(chain.ended());
            });
        }

        private void received(NodeId owner, Message receipt) {
            List<NodeId> route = Objects.requireNonNull(request).behind();
            boolean isHead = owner.equals(route.get(0));
            creditLaterChains(owner, isHead);
            if (awaitsHead && isHead) {
                awaitsHead = false;
                speeds.delivered(route, cargo.chunk().sizeBytes());
            }
            // The future is done, so the receipt counts before the end of the chain can follow it on the loop.
            completedFuture(receipt)
                    .thenCompose(own -> cargo.client().stored(owner, cargo.chunk(), own))
                    .whenComplete((stored, failure) -> run(chain.answered(owner, CompletionFailures.unwrap(failure))));
        }

        /** A receipt is progress for this chain, and for the later ones whose chunks queue behind this one. */
        private void creditLaterChains(NodeId owner, boolean isHead) {
            boolean reached = false;
            for (Transfer other : open.values()) {
                reached |= other == this;
                if (reached && ((isHead && other.awaitsHead) || other.isOnItsWayTo(owner))) {
                    other.progress = speeds.now();
                }
            }
        }

        private boolean isOnItsWayTo(NodeId owner) {
            return chain.hop().filter(hop -> hop.to().equals(owner)).isPresent();
        }

        private void watch() {
            chain.hop().ifPresent(hop -> {
                if (speeds.hasStalled(hop, progress, cargo.fullChunkBytes())) {
                    speeds.blame(hop);
                    run(chain.stalled());
                } else {
                    watch = loop.schedule(WATCH_EVERY, this::watch);
                }
            });
        }
    }
}
