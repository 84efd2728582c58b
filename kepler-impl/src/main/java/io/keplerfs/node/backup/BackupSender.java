package io.keplerfs.node.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.follow.feed.AwaitedWrites.Status;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.node.backup.SenderRpc.Reply;
import io.keplerfs.node.backup.SenderRpc.Request;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the node that holds the lease of the backup's target, and asks it. It asks all members for that, because a node that is closing
 * can read no file, and must still end its writes. Thread-safe.
 */
final class BackupSender {
    /** A search that has found no sender is not repeated sooner. */
    private static final Duration SEARCH_EVERY = Duration.ofMillis(100);

    private static final Reply NO_SENDER = new Reply(Status.ELSEWHERE, "no node runs the mirror at the moment");

    /** @param isOfEarlierRelease whether a running node holds the lease that serves no writers */
    private record Found(Optional<NodeId> node, boolean isOfEarlierRelease, long atNanos) {}

    private final Loop loop;
    private final Rpc rpc;
    private final SenderRpc senders;
    private final KeplerCluster files;
    private final Supplier<List<MemberInfo>> members;
    private final ClusterFacts facts;
    private final String target;

    @GuardedBy("this")
    private @Nullable CompletableFuture<Found> search;

    BackupSender(
            Loop loop,
            Rpc rpc,
            SenderRpc senders,
            KeplerCluster files,
            Supplier<List<MemberInfo>> members,
            ClusterFacts facts,
            String target) {
        this.loop = loop;
        this.rpc = rpc;
        this.senders = senders;
        this.files = files;
        this.members = members;
        this.facts = facts;
        this.target = target;
    }

    String target() {
        return target;
    }

    /** A request without a key, which is answered at once. */
    Request probeOf(String bucket) {
        return requestFor(bucket, "");
    }

    Request requestFor(String bucket, String key) {
        return new Request(senders.cluster(), target, bucket, key, 0, Duration.ZERO);
    }

    /**
     * Completes with nothing while a node of an earlier release runs the mirror, which acknowledges its own writes at once too. Fails if
     * no member has the lease, and the cluster cannot be read either.
     */
    CompletableFuture<Optional<Reply>> ask(Request request) {
        CompletableFuture<Found> used = find();
        return used.thenCompose(found -> {
            if (found.node.isEmpty()) {
                return completedFuture(Optional.of(NO_SENDER).filter(none -> !found.isOfEarlierRelease));
            }
            return senders.ask(found.node.get(), request).thenApply(reply -> {
                if (reply.status() == Status.ELSEWHERE) {
                    forget(used);
                }
                return Optional.of(reply);
            });
        });
    }

    private CompletableFuture<Found> find() {
        CompletableFuture<Found> next = new CompletableFuture<>();
        synchronized (this) {
            if (search != null && !isOutdated(search)) {
                return search;
            }
            search = next;
        }
        loop.when(completedFuture(true).thenCompose(now -> searchMembers()), (found, failure) -> {
            if (failure == null) {
                next.complete(found);
            } else {
                next.completeExceptionally(failure);
            }
        });
        return next;
    }

    private boolean isOutdated(CompletableFuture<Found> last) {
        if (!last.isDone() || last.isCompletedExceptionally()) {
            return last.isDone();
        }
        Found found = last.join();
        return found.node.isEmpty() && loop.nanoTime() - found.atNanos >= SEARCH_EVERY.toNanos();
    }

    @SuppressWarnings("ReferenceEquality") // only this very search is wrong
    private synchronized void forget(CompletableFuture<Found> wrong) {
        if (wrong == search) {
            search = null;
        }
    }

    private CompletableFuture<Found> searchMembers() {
        List<MemberInfo> others = members.get().stream()
                .filter(member -> !member.id().equals(rpc.self()) && rpc.reachable(member.id()))
                .toList();
        List<NodeId> running = Stream.concat(
                        Stream.of(rpc.self()),
                        others.stream().map(MemberInfo::id).sorted())
                .toList();
        AtomicReference<Optional<NodeId>> holder = new AtomicReference<>(Optional.empty());
        Request whoHoldsIt = probeOf("");
        return Futures.anyTrue(
                        running,
                        node -> senders.ask(node, whoHoldsIt).thenApply(reply -> {
                            boolean holdsIt = reply.status() != Status.ELSEWHERE;
                            if (holdsIt) {
                                holder.set(Optional.of(node));
                            }
                            return holdsIt;
                        }))
                .thenCompose(isFound -> isFound ? completedFuture(false) : isHeldByEarlierRelease(others))
                .thenApply(isEarlier -> new Found(Objects.requireNonNull(holder.get()), isEarlier, loop.nanoTime()));
    }

    private CompletableFuture<Boolean> isHeldByEarlierRelease(List<MemberInfo> others) {
        return files.bucket(SystemBucket.NAME)
                .findAsync(SystemBucket.lease(target))
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, Optional.<FileInfo>empty()))
                .thenApply(file -> file.map(FileInfo::metadata)
                        .filter(lease -> lease.containsKey("lease-holder"))
                        .filter(lease -> others.stream()
                                .anyMatch(member -> member.label().equals(lease.get("lease-owner"))
                                        && facts.runsLastRelease(member.id())))
                        .isPresent());
    }
}
