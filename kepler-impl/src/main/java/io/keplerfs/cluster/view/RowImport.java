package io.keplerfs.cluster.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Merges the pages of old owners in one stage, and fetches the values that they have left out and this node lacks. Confined to the
 * loop.
 *
 * <p>A value comes from the first owner that shows it. The page of another owner waits for that fetch. It then needs the value only if
 * it has a newer one, or if the fetch has failed.
 */
final class RowImport {
    /** A fetch ends with the value that reaches this size. At the lowest bandwidth limit that takes five seconds. */
    static final int FETCH_BYTES = 512 << 10;

    /** How often a fetch looks whether its owner can still respond. */
    private static final Duration LOOK_AT_OWNER = Duration.ofSeconds(1);

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    private final Views views;
    private final TransferPace pace;
    private final long stage;
    private final FetchTimeouts timeouts = new FetchTimeouts();

    /** The registers whose values are on their way. A future completes when its fetch has ended in any way. */
    private final Map<RegisterKey, CompletableFuture<Void>> fetching = new HashMap<>();

    RowImport(Loop loop, Rpc rpc, Store store, Views views, TransferPace pace, long stage) {
        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
        this.views = views;
        this.pace = pace;
        this.stage = stage;
    }

    /** Completes on the loop when all rows are merged and durable. Fails if the old owner is silent or the stage has ended. */
    CompletableFuture<Void> take(NodeId old, List<MovedRow> rows) {
        return merge(rows).thenCompose(lacking -> lacking.isEmpty() ? completedFuture(null) : complete(old, lacking));
    }

    /** Completes with the rows that need their values. */
    private CompletableFuture<List<MovedRow>> merge(List<MovedRow> rows) {
        return loop.onLoop(store.write(tables -> {
            // A late page must not bring back a file that was deleted and forgotten since.
            if (!views.isIn(stage, tables)) {
                throw stageEnded();
            }
            List<MovedRow> lacking = new ArrayList<>();
            for (MovedRow row : rows) {
                if (!row.mergeInto(tables)) {
                    lacking.add(row);
                }
            }
            return lacking;
        }));
    }

    private IllegalStateException stageEnded() {
        return new IllegalStateException("stage " + stage + " has ended");
    }

    private CompletableFuture<Void> complete(NodeId old, List<MovedRow> lacking) {
        List<RegisterKey> wanted = new ArrayList<>();
        long bytes = 0;
        for (MovedRow row : lacking) {
            if (bytes < FETCH_BYTES && !fetching.containsKey(row.key())) {
                wanted.add(row.key());
                bytes += row.sizeBytes() + row.omittedBytes();
            }
        }
        if (wanted.isEmpty()) {
            return Objects.requireNonNull(fetching.get(lacking.get(0).key())).thenCompose(ended -> take(old, lacking));
        }
        CompletableFuture<Void> ended = new CompletableFuture<>();
        wanted.forEach(key -> fetching.put(key, ended));
        return loop.onLoop(fetch(old, wanted, bytes))
                .whenComplete((merged, failure) -> {
                    wanted.forEach(fetching::remove);
                    ended.complete(null);
                })
                .thenCompose(merged -> {
                    List<MovedRow> rest = lacking.stream()
                            .filter(row -> !merged.contains(row.key()))
                            .toList();
                    return rest.isEmpty() ? completedFuture(null) : take(old, rest);
                });
    }

    private CompletableFuture<Message> ask(NodeId old, Message request) {
        long startNanos = loop.nanoTime();
        // On a thin link, votes must not queue behind content.
        return rpc.call(old, Lane.BULK, request, timeouts.of(old))
                .whenComplete((answer, failure) -> timeouts.ended(old, Duration.ofNanos(loop.nanoTime() - startNanos)));
    }

    /** Fails early if the owner dies, because the pages of the other owners wait for this response. */
    private <T> CompletableFuture<T> whileReachable(NodeId old, CompletableFuture<T> response) {
        CompletableFuture<T> result = response.copy();
        lookLater(old, result);
        return result;
    }

    private void lookLater(NodeId old, CompletableFuture<?> response) {
        Loop.Timer look = loop.schedule(LOOK_AT_OWNER, () -> {
            if (rpc.reachable(old)) {
                lookLater(old, response);
            } else {
                response.completeExceptionally(new UnavailableException("node " + old + " is unreachable"));
            }
        });
        response.whenComplete((answer, failure) -> look.cancel());
    }

    /**
     * Merges whole rows, which may be newer than those of the page. Completes with their keys. If values have grown, these are only
     * the first ones.
     */
    private CompletableFuture<List<RegisterKey>> fetch(NodeId old, List<RegisterKey> keys, long bytes) {
        WireWriter request = MessageKind.SYNC_VALUES.request().int64(stage).list(keys, WireWriter::register);
        return pace.room(bytes)
                .thenCompose(room -> pace.turn(old, bytes))
                .thenCompose(turn -> whileReachable(old, ask(old, request.toMessage())))
                .thenApply(answer -> MovedRow.Page.read(new WireReader(answer.head()))
                        .orElseThrow(this::stageEnded)
                        .rows())
                .thenCompose(rows -> {
                    List<RegisterKey> sent = rows.stream().map(MovedRow::key).toList();
                    if (sent.isEmpty()
                            || !sent.equals(keys.subList(0, Math.min(keys.size(), sent.size())))
                            || rows.stream().anyMatch(row -> row.omittedBytes() > 0)) {
                        throw new MalformedMessageException("these are not the values that this node has asked for");
                    }
                    return merge(rows).thenApply(none -> sent);
                });
    }
}
