package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.loop.Futures;
import io.keplerfs.register.ChangeFunction;
import io.keplerfs.register.ChangeFunction.Decision;
import io.keplerfs.register.ChangeFunction.Keep;
import io.keplerfs.register.ChangeFunction.Refuse;
import io.keplerfs.register.ChangeFunction.Write;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.rpc.MessageKind;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import io.keplerfs.wire.WireWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Creates, changes and deletes buckets, and tells the other nodes, which would otherwise trust their caches for some seconds.
 * Thread-safe.
 *
 * <pre>
 * BUCKET_CHANGED   text bucket | bytes value of its register      answer: empty
 * </pre>
 */
final class BucketChanges {
    private static final Duration TIMEOUT = PutOptions.DEFAULT_TIMEOUT;

    /** How long a caller waits for a member that seems to be up. */
    private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(1);

    private final NodeContext node;
    private final FileServices services;
    private final Supplier<Set<NodeId>> peers;

    /** @param peers the nodes that may serve calls, also those that own nothing yet */
    BucketChanges(NodeContext node, FileServices services, Supplier<Set<NodeId>> peers) {
        this.node = node;
        this.services = services;
        this.peers = peers;
        node.rpc().serve(MessageKind.BUCKET_CHANGED, (from, head, body, responder) -> {
            services.buckets.hear(head.text(), RegisterValue.decode(head.bytes()));
            responder.respond(new WireWriter().toMessage());
        });
    }

    /** Completes with the bucket as it is now, also if it existed. */
    CompletableFuture<BucketInfo> create(String name, BucketSettings settings, VersionId write)
            throws InvalidRequestException {
        NameRules.checkBucket(name);
        NameRules.checkSettings(BucketSettings.DEFAULTS, settings);
        byte[] record = new BucketRecord(node.loop().wallMillis(), BucketRecord.DEFAULT_SHARDS, settings).toBytes();
        ChangeFunction create = current -> current.absent() ? new Write(record, false) : new Keep();
        return commit(name, write, create, settings.versioning() == Versioning.ON)
                .thenCompose(value -> describe(name, value));
    }

    CompletableFuture<BucketInfo> replaceSettings(BucketInfo seen, BucketSettings settings, VersionId write)
            throws InvalidRequestException {
        String name = seen.name();
        NameRules.checkBucket(name);
        NameRules.checkSettings(seen.settings(), settings);
        ChangeFunction replace = current -> BucketRecord.of(current)
                .filter(record -> record.info(name).equals(seen))
                .<Decision>map(record -> settings.equals(record.settings())
                        ? new Keep()
                        : new Write(record.with(settings).toBytes(), false))
                .orElseGet(() -> new Refuse("the bucket has other settings by now"));
        // Also if it was on before: this call may repeat one that has not returned.
        boolean waitsForAll = settings.versioning() == Versioning.ON
                && (seen.settings().versioning() != Versioning.ON || settings.equals(seen.settings()));
        return commit(name, write, replace, waitsForAll)
                .thenCompose(value -> describe(name, value))
                .exceptionallyCompose(Futures.recover(
                        PreconditionFailedException.class,
                        outdated -> services.buckets
                                .newest(name, TIMEOUT)
                                .thenCompose(refreshed -> failedFuture(outdated))));
    }

    private static CompletableFuture<BucketInfo> describe(String name, RegisterValue value) {
        return BucketRecord.of(value)
                .map(record -> completedFuture(record.info(name)))
                .orElseGet(() -> failedFuture(BucketCatalog.missing(name)));
    }

    /** Fails with {@link NotFoundException} or {@link PreconditionFailedException}, unless the bucket exists and is empty. */
    CompletableFuture<Void> delete(String name, VersionId write) {
        // Another node may have deleted it a moment ago, and this one still has the bucket in its cache.
        AtomicBoolean existed = new AtomicBoolean();
        return anyKey(name)
                .thenCompose(key -> key.isEmpty()
                        ? commit(name, write, ManifestCommitter.removal(existed), false)
                        : failedFuture(new PreconditionFailedException(
                                "bucket '" + name + "' is not empty: it holds at least '" + key.get()
                                        + "'. Delete its files first, with all their versions")))
                .thenCompose(
                        value -> existed.get() ? completedFuture(null) : failedFuture(BucketCatalog.missing(name)));
    }

    private CompletableFuture<Optional<String>> anyKey(String name) {
        return services.buckets
                .require(name, TIMEOUT)
                .thenCompose(record -> node.list(name, record.shards(), new Fold("", ""), "", 1, false, TIMEOUT))
                .thenCompose(found -> found.entries().isEmpty()
                        ? node.read(tables -> undelivered(tables, name))
                        : completedFuture(Optional.of(found.entries().get(0).key())));
    }

    /** A file that was written fast on this node, and that its owners may not know yet. */
    private static Optional<String> undelivered(Store.Snapshot tables, String bucket) {
        return tables.pendingWrites(bucket).stream()
                .filter(pending -> !RegisterValue.decode(pending.value()).absent())
                .map(pending -> pending.key().key())
                .findFirst();
    }

    /** @param waitsForAll whether the cache of a member that does not confirm must have run out before the call ends */
    private CompletableFuture<RegisterValue> commit(
            String name, VersionId write, ChangeFunction change, boolean waitsForAll) {
        long begunNanos = node.loop().nanoTime();
        return services.committer
                .commit(BucketRecord.registerOf(name), write, change, TIMEOUT)
                .thenCompose(done -> {
                    services.buckets.remember(name, done.value(), begunNanos);
                    return announce(name, done.value())
                            .thenCompose(all -> all || !waitsForAll
                                    ? completedFuture(null)
                                    : node.loop().elapsed(BucketCatalog.CACHE_TIME))
                            .thenApply(known -> done.value());
                });
    }

    /** Completes with whether every other node has confirmed. */
    private CompletableFuture<Boolean> announce(String name, RegisterValue value) {
        Set<NodeId> others = new TreeSet<>(peers.get());
        node.views().ownership().ifPresent(ownership -> others.addAll(ownership.allMembers()));
        others.remove(node.rpc().self());
        WireWriter message = MessageKind.BUCKET_CHANGED.request().text(name).bytes(value.encode());
        AtomicInteger confirmed = new AtomicInteger();
        return Futures.all(
                        others.stream().filter(node.rpc()::reachable).toList(),
                        other -> node.rpc()
                                .ask(other, message, CONFIRM_TIMEOUT, answer -> confirmed.incrementAndGet())
                                .exceptionally(silent -> 0))
                .thenApply(ended -> confirmed.get() == others.size());
    }
}
