package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tells the other owners of a file that a fast delete is on its way, so that an append through one of them waits for it and begins a new
 * file. Nobody waits for the notice. If it is lost, the delete may end as a {@linkplain LostDeletes conflict}. Thread-safe.
 *
 * <pre>
 * PENDING_DELETE  u8 kind | register | uuid delete | bool pending, false after its first delivery; the answer is empty
 * </pre>
 */
final class PendingDeletes {
    /** Further notices are ignored. */
    private static final int MOST_NOTICES = 10_000;

    private record Notice(VersionId delete, CompletableFuture<Void> ended) {}

    private final Loop loop;
    private final Rpc rpc;
    private final Views views;
    private final Duration life;
    private final Map<RegisterKey, Notice> sent = new ConcurrentHashMap<>();
    private final Map<RegisterKey, Notice> heard = new ConcurrentHashMap<>();

    /** @param life after this time, a notice ends by itself */
    PendingDeletes(Loop loop, Rpc rpc, Views views, Duration life) {
        this.loop = loop;
        this.rpc = rpc;
        this.views = views;
        this.life = life;
    }

    /** Starts to answer. Call it once, before any message can arrive. */
    void serve() {
        rpc.answer(MessageKind.PENDING_DELETE, (from, head, body) -> {
            RegisterKey key = head.register();
            VersionId delete = head.version();
            if (head.bool()) {
                begin(heard, key, delete);
            } else {
                end(heard, key, delete);
            }
            return completedFuture(new WireWriter().toMessage());
        });
    }

    /** Completes when the delete that another node has announced is delivered, or its notice has ended. */
    Optional<CompletableFuture<Void>> deliveryOf(RegisterKey key) {
        return Optional.ofNullable(heard.get(key)).map(Notice::ended);
    }

    void announce(RegisterKey key, VersionId delete) {
        if (begin(sent, key, delete)) {
            tellOwners(key, delete, true);
        }
    }

    /** Is called after each attempt to deliver any pending write. */
    void attempted(RegisterKey key, VersionId write) {
        if (end(sent, key, write)) {
            tellOwners(key, write, false);
        }
    }

    private boolean begin(Map<RegisterKey, Notice> notices, RegisterKey key, VersionId delete) {
        if (notices.size() >= MOST_NOTICES) {
            return false;
        }
        Notice notice = new Notice(delete, new CompletableFuture<>());
        notices.put(key, notice);
        var unused = loop.awaitAtMost(life, notice.ended).thenRun(() -> {
            notices.remove(key, notice);
            notice.ended.complete(null);
        });
        return true;
    }

    private static boolean end(Map<RegisterKey, Notice> notices, RegisterKey key, VersionId delete) {
        Notice notice = notices.get(key);
        return notice != null && notice.delete.equals(delete) && notice.ended.complete(null);
    }

    private void tellOwners(RegisterKey key, VersionId delete, boolean isPending) {
        for (NodeId owner : views.ownersOf(key).owners()) {
            if (!owner.equals(rpc.self()) && rpc.reachable(owner)) {
                WireWriter notice = MessageKind.PENDING_DELETE
                        .request()
                        .register(key)
                        .version(delete)
                        .bool(isPending);
                var unused = rpc.ask(owner, notice, life, answer -> true);
            }
        }
    }
}
