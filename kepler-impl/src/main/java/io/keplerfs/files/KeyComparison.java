package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Maps;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;

/**
 * Finds the members that may wrap new data keys with another key than this node. That key is still needed, even if no file uses it yet.
 * Thread-safe.
 *
 * <pre>
 * FIRST_KEYS   no fields      answer: list of (text name | text fingerprint of its first key)
 * </pre>
 *
 * @param peers the other nodes that may serve calls, also those that own nothing
 */
record KeyComparison(NodeContext node, Supplier<Set<NodeId>> peers) {
    /** A member asks its key service before it answers. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Must be called before any message can arrive. */
    void serve() {
        node.rpc()
                .answer(
                        MessageKind.FIRST_KEYS,
                        (from, head, body) -> node.wrappingKeys()
                                .loadOn(node.workers().blocking())
                                .thenApply(loaded -> write(node.wrappingKeys().fingerprints())
                                        .toMessage()));
    }

    private static WireWriter write(Map<String, String> fingerprints) {
        return new WireWriter()
                .list(
                        List.copyOf(fingerprints.entrySet()),
                        (out, key) -> out.text(key.getKey()).text(key.getValue()));
    }

    private static Map<String, String> read(WireReader in) {
        return in.map(WireReader::text, WireReader::text);
    }

    /** Completes with a sentence for each such member. Below format level 3, it asks nobody. */
    CompletableFuture<List<String>> differences() {
        // A node that has just started knows the level and the members only with its first view.
        return node.views().awaitOwnership(TIMEOUT).thenCompose(joined -> askAll());
    }

    private CompletableFuture<List<String>> askAll() {
        Map<String, String> own = node.wrappingKeys().fingerprints();
        if (own.isEmpty() || !node.views().level().has(FormatLevel.THREE)) {
            return completedFuture(List.of());
        }
        Set<String> found = new ConcurrentSkipListSet<>();
        return Futures.all(
                        peers.get(),
                        other -> compare(other, own)
                                .thenAccept(problem -> problem.ifPresent(
                                        text -> found.add(node.rpc().nameOf(other) + " " + text))))
                .thenApply(all -> List.copyOf(found));
    }

    /** A member that lacks a name wraps nothing under it. */
    private CompletableFuture<Optional<String>> compare(NodeId other, Map<String, String> own) {
        return node.rpc()
                .ask(other, MessageKind.FIRST_KEYS.request(), TIMEOUT, KeyComparison::read)
                .thenApply(theirs -> Maps.difference(own, theirs).entriesDiffering().keySet().stream()
                        .findFirst()
                        .map(name -> "has another first key of the name '" + name + "'"))
                .exceptionally(
                        silent -> Optional.of("has not told which keys it uses. It is down, or cannot load them"));
    }
}
