package io.keplerfs.files.cleanup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Pages;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.OwnKeys;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.lookup.HistoryReader;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.text.ReservedKeys;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Removes the locks and reservations of dead file systems, with all their versions, once a day. Each key is swept by the first of its
 * owners that is up. Confined to the loop.
 *
 * <p>A wrapper can put a lease below any prefix, so the sweep reads the summaries of all files on this node. It need not hurry, because
 * a lease is hidden, takes no quota, and can be taken over.
 */
public record DeadLeaseSweep(NodeContext node, HistoryReader histories, ManifestCommitter committer) {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int PAGE = 250;

    /** The first sweep comes early, so that a node that restarts often sweeps too. */
    public void start() {
        // The longest upload is a day. Simulations have shorter days.
        Duration day = node.limits().longestUpload();
        node.loop().jobs().withPause("dead-lease-sweep", day, this::sweep).startAfter(day.dividedBy(12));
    }

    /** A key that fails does not keep the others from their turn. The sweep then fails at its end. */
    private CompletableFuture<Void> sweep() {
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        return Pages.<RegisterRow, RegisterKey>forEach(
                        node.loop(),
                        1,
                        first -> new RegisterKey(
                                first.key().bucket(), first.key().shard() + 1, ""),
                        cursor -> node.disk().read(tables -> tables.registersAfter(cursor, 1)),
                        first -> sweepShardOf(first.get(0).key(), outcome))
                .thenRun(() -> outcome.getNow(null));
    }

    private CompletableFuture<Void> sweepShardOf(RegisterKey first, CompletableFuture<Void> outcome) {
        if (first.bucket().startsWith("$")) {
            return completedFuture(null);
        }
        return Pages.<RegisterRow, String>forEach(
                node.loop(),
                PAGE,
                row -> row.key().key(),
                after -> node.disk().read(tables -> tables.registers(first.bucket(), first.shard(), "", after, PAGE)),
                rows -> node.loop()
                        .forEach(
                                rows.stream()
                                        .map(RegisterRow::key)
                                        .filter(key -> ReservedKeys.hasLeaseName(key.key()) && isOwnTurn(key))
                                        .toList(),
                                key -> removeIfDead(key)
                                        .handle((removed, failure) ->
                                                failure != null && outcome.completeExceptionally(failure))));
    }

    private boolean isOwnTurn(RegisterKey key) {
        return node.views().ownersOf(key).sets().stream()
                .flatMap(List::stream)
                .filter(node.rpc()::reachable)
                .findFirst()
                .equals(Optional.of(node.rpc().self()));
    }

    private CompletableFuture<Boolean> removeIfDead(RegisterKey key) {
        return node.registerReader().read(key).thenCompose(found -> {
            RegisterValue seen = found.value();
            long silentMillis = node.loop().time().millis() - seen.writtenMillis();
            return seen.absent() || silentMillis < ReservedKeys.LEASE_REMOVED_AFTER.toMillis()
                    ? completedFuture(false)
                    : histories
                            .allMatch(key, History.of(seen), version -> OwnKeys.isLease(key.key(), version))
                            .thenCompose(isLease -> isLease ? remove(key, seen) : completedFuture(false));
        });
    }

    /** The token stays, so the next holder of a lock still fences the dead one off. */
    private CompletableFuture<Boolean> remove(RegisterKey key, RegisterValue seen) {
        OptionalLong token = Manifest.tokenOf(seen);
        byte[] tombstone = Manifest.tombstone(token, WriteTime.now(node.loop()));
        ChangeFunction unlessRenewed = current -> current.id().equals(seen.id())
                ? new ChangeFunction.Write(tombstone, true, token.orElse(0))
                : new ChangeFunction.Keep();
        return committer
                .commit(key, unlessRenewed, TIMEOUT)
                .thenApply(done -> done.value().absent());
    }
}
