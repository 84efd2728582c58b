package io.keplerfs.repair;

import io.keplerfs.loop.CompletionFailures;
import io.keplerfs.rpc.MessageKind;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport.Responder;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import io.keplerfs.wire.MalformedMessageException;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Asks another node which copies and references of some chunks it holds, and answers the same question. Thread-safe.
 *
 * <p>Content that many files share has a million references. An answer contains only some of them, live ones first. {@link
 * CopyCheckRpc} asks about certain references.
 *
 * <pre>
 * request    u8 kind | bool verify | list of chunk
 * answer     long epoch | list of holding, in the order of the request
 * holding    u8 copy: 0 none, 1 LIVE, 2 TRASH, 3 QUARANTINE | long unreferenced since, 0 if it has a reference | list of reference
 * reference  uuid upload | text bucket | text key | u8 state: 0 INTENT, 1 REF, 2 DROPPED | long since
 * </pre>
 */
public final class HoldingsRpc {
    /** Limit of chunks in one request. */
    static final int MAX_CHUNKS = 200;

    /** References in one answer, which the longest keys make 1.2 MB long. They are shared out evenly among its chunks. */
    private static final int MAX_REFERENCES = 1_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** Time for the other node to read and hash all chunks of one request. */
    private static final Duration VERIFY_TIMEOUT = Duration.ofSeconds(30);

    /** Index + 1 is the number on the wire. */
    private static final List<ChunkRow.State> COPY_STATES =
            List.of(ChunkRow.State.LIVE, ChunkRow.State.TRASH, ChunkRow.State.QUARANTINE);

    /** Index is the number on the wire. */
    private static final List<Reference.State> REFERENCE_STATES =
            List.of(Reference.State.INTENT, Reference.State.REF, Reference.State.DROPPED);

    private final Rpc rpc;
    private final Store store;
    private final LongSupplier referencesEpoch;

    /**
     * What one node holds of the requested chunks.
     *
     * @param epoch of the newest view for which the node has read the references of the earlier owners, 0 for none
     * @param chunks in the order of the request
     */
    record Holdings(long epoch, List<Holding> chunks) {}

    /**
     * What one node holds of one chunk.
     *
     * @param copy state of its copy, empty without one; after a request to verify, LIVE means that the hash was just correct
     * @param unreferencedSinceMillis 0 if it has a live reference
     * @param references some of them, live ones first and then dropped ones
     */
    record Holding(Optional<ChunkRow.State> copy, long unreferencedSinceMillis, List<Reference> references) {
        boolean isLive() {
            return copy.filter(state -> state == ChunkRow.State.LIVE).isPresent();
        }

        boolean isNeeded() {
            return references.stream().anyMatch(Reference::isLive);
        }

        /** The references that are not in this answer. */
        List<Pin> without(List<Pin> pins) {
            Set<VersionId> known = references.stream()
                    .map(reference -> reference.pin().upload())
                    .collect(Collectors.toSet());
            return pins.stream().filter(pin -> !known.contains(pin.upload())).toList();
        }

        private void write(WireWriter out) {
            out.u8(copy.map(state -> COPY_STATES.indexOf(state) + 1).orElse(0)).int64(unreferencedSinceMillis);
            out.list(references, HoldingsRpc::writeReference);
        }

        private static Holding read(WireReader in, ChunkId chunk) {
            int copy = in.u8();
            return new Holding(
                    copy == 0 ? Optional.empty() : Optional.of(constant(COPY_STATES, copy - 1)),
                    in.int64(),
                    in.list(reader -> readReference(reader, chunk)));
        }
    }

    /** @param referencesEpoch epoch of the newest view for which this node has read references */
    public HoldingsRpc(Rpc rpc, Store store, LongSupplier referencesEpoch) {
        this.rpc = rpc;
        this.store = store;
        this.referencesEpoch = referencesEpoch;
        new CopyCheckRpc(rpc, store, referencesEpoch);
        rpc.serve(MessageKind.CHUNK_HELD, this::answer);
    }

    /** @param verify whether the node hashes its copies first, which is slow: send few chunks at a time */
    CompletableFuture<Holdings> ask(NodeId node, List<ChunkId> chunks, boolean verify) {
        WireWriter request =
                new WireWriter().u8(MessageKind.CHUNK_HELD.code()).bool(verify).list(chunks, WireWriter::chunk);
        return rpc.call(
                        node,
                        verify ? Lane.BULK : Lane.CONTROL,
                        Message.of(request.toBuffer()),
                        verify ? VERIFY_TIMEOUT : TIMEOUT)
                .thenApply(answer -> read(new WireReader(answer.head()), chunks));
    }

    private static Holdings read(WireReader in, List<ChunkId> requested) {
        long epoch = in.int64();
        int[] at = {0};
        List<Holding> holdings = in.list(reader -> {
            if (at[0] >= requested.size()) {
                throw new MalformedMessageException("more than the " + requested.size() + " requested chunks");
            }
            return Holding.read(reader, requested.get(at[0]++));
        });
        in.end();
        if (holdings.size() != requested.size()) {
            throw new MalformedMessageException(holdings.size() + " chunks instead of " + requested.size());
        }
        return new Holdings(epoch, holdings);
    }

    private void answer(NodeId from, WireReader head, ByteBuffer body, Responder responder) {
        boolean verify = head.bool();
        List<ChunkId> chunks = head.list(WireReader::chunk);
        if (chunks.size() > MAX_CHUNKS) {
            responder.fail("asked about " + chunks.size() + " chunks, the limit is " + MAX_CHUNKS);
            return;
        }
        // Read before the tables: an epoch that is too low only makes the caller more careful.
        long epoch = referencesEpoch.getAsLong();
        verify(chunks, 0, verify)
                .thenCompose(done -> store.read(tables -> holdings(tables, chunks)))
                .whenComplete((holdings, failure) -> {
                    if (failure != null) {
                        responder.fail("cannot read what this node holds: " + failure.getMessage());
                    } else {
                        WireWriter out = new WireWriter().int64(epoch);
                        out.list(holdings, (writer, holding) -> holding.write(writer));
                        responder.respond(Message.of(out.toBuffer()));
                    }
                });
    }

    /** Hashes one copy after the other. The store moves a damaged one to quarantine, and the answer says so. */
    private CompletableFuture<Boolean> verify(List<ChunkId> chunks, int at, boolean verify) {
        if (!verify || at == chunks.size()) {
            return CompletableFuture.completedFuture(true);
        }
        return store.readChunk(chunks.get(at), 0, ByteBuffer.allocate(0), true)
                .thenApply(whole -> true)
                .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof MissingChunkException
                        ? CompletableFuture.completedFuture(false)
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(good -> verify(chunks, at + 1, true));
    }

    private static List<Holding> holdings(Store.Snapshot tables, List<ChunkId> chunks) {
        List<Holding> holdings = new ArrayList<>();
        int most = mostReferences(chunks.size());
        for (ChunkId chunk : chunks) {
            Optional<ChunkRow.State> copy = tables.chunk(chunk).map(ChunkRow::state);
            long since = tables.unreferencedSince(chunk).orElse(0);
            holdings.add(new Holding(copy, since, tables.references(chunk, most)));
        }
        return holdings;
    }

    /** Most references of each chunk in an answer about so many chunks. */
    static int mostReferences(int chunks) {
        return MAX_REFERENCES / Math.max(1, chunks);
    }

    static void writeReference(WireWriter out, Reference reference) {
        Pin pin = reference.pin();
        out.version(pin.upload()).text(pin.bucket()).text(pin.key());
        out.u8(REFERENCE_STATES.indexOf(reference.state())).int64(reference.sinceMillis());
    }

    static Reference readReference(WireReader in, ChunkId chunk) {
        Pin pin = new Pin(in.version(), in.text(), in.text());
        return new Reference(chunk, pin, constant(REFERENCE_STATES, in.u8()), in.int64());
    }

    private static <E> E constant(List<E> constants, int at) {
        if (at >= constants.size()) {
            throw new MalformedMessageException("no state has the number " + at);
        }
        return constants.get(at);
    }
}
