package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.WriteCondition;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Lets a caller win that reads a busy file and then changes the version that it has read. If it loses, all nodes hold back the appends and
 * plain puts of that file until it has won, or for a short time. No result depends on that, so a lost message costs only time. Thread-safe:
 * the state changes only on the loop.
 *
 * <pre>
 * GIVE_WAY   text bucket | text key | uint milliseconds, or 0 to go on      answer: empty
 * </pre>
 */
public final class RightOfWay {
    /** A pause that ends before the next attempt of a slow caller lets that caller lose each time. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    /** A put whose id is more than a second old may end in doubt. */
    private static final Duration LONGEST_PAUSE_OF_PUT = Duration.ofMillis(500);

    /** Covers the backoff of a caller between two attempts. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(250);

    /** A caller has read its version within this time, and comes back within it. An older version was not busy. */
    private static final Duration LONGEST_ATTEMPT = Duration.ofSeconds(10);

    /** A mover gives its claim up before it reads again. All that takes about so many times as long as from its read to its write. */
    private static final int PAUSE_IN_AGES = 4;

    /** A file is busy if so many writes have overtaken one attempt, or so many attempts in a row have lost. */
    private static final int LOSSES_OF_BUSY_FILE = 3;

    private static final int MOST_FILES = 10_000;

    private final Loop loop;
    private final Rpc rpc;
    private final BucketCatalog buckets;
    private final CurrentVersionReader versions;
    private final Supplier<Set<NodeId>> otherNodes;
    private final Map<Name, Losses> losses = new ConcurrentHashMap<>();
    private final Map<Name, CompletableFuture<Boolean>> pauses = new ConcurrentHashMap<>();

    private record Name(String bucket, String key) {}

    /** @param seen the version that the last loser has read */
    private record Losses(int count, VersionId seen) {}

    public RightOfWay(
            NodeContext node, BucketCatalog buckets, CurrentVersionReader versions, Supplier<Set<NodeId>> otherNodes) {
        this.loop = node.loop();
        this.rpc = node.rpc();
        this.buckets = buckets;
        this.versions = versions;
        this.otherNodes = otherNodes;
    }

    /** Starts to answer other nodes. Called once. */
    public void serve() {
        rpc.serve(MessageKind.GIVE_WAY, (from, head, body, responder) -> {
            Name file = new Name(head.text(), head.text());
            Duration time = Duration.ofMillis(head.uint());
            loop.execute(() -> pauseHere(file, time));
            responder.respond(new WireWriter().toMessage());
        });
    }

    /** Starts an append or a put after the pause of its file. It waits for half of its time at most, and not at all if it names a version. */
    public <T> CompletableFuture<T> afterPause(
            CallContext call, PutOptions options, boolean isAppend, Futures.Checked<T> write) {
        CompletableFuture<Boolean> pause =
                pauses.isEmpty() ? null : pauses.get(new Name(call.demand.bucket(), call.demand.key()));
        if (pause == null
                || options.ifMatch().isPresent()
                || options.onlyIfAbsent()
                || options.durability() == Durability.FAST) {
            return Futures.start(write);
        }
        Duration longest = Times.min(call.left().dividedBy(2), isAppend ? LONGEST_PAUSE : LONGEST_PAUSE_OF_PUT);
        return completedFuture(longest)
                .thenComposeAsync(time -> loop.awaitAtMost(time, pause), loop::execute)
                .thenCompose(over -> Futures.start(write));
    }

    /** As {@link #watch}, if the condition is that of a file system's delete or move. Other callers may not try again. */
    public <T> CompletableFuture<T> watchIfOfPath(
            String bucket, String key, WriteCondition condition, CompletableFuture<T> change) {
        return condition
                .unclaimedVersion()
                .map(seen -> watch(bucket, key, seen, change))
                .orElse(change);
    }

    /** Takes note of how a change of this version ends. Its caller tries again if it loses. */
    public <T> CompletableFuture<T> watch(String bucket, String key, VersionId seen, CompletableFuture<T> change) {
        return watch(new Name(bucket, key), seen, true, change);
    }

    /** Takes note of how a change of notes ends. Only a mover is sure to try again. */
    public void watchNotes(String bucket, FileInfo seen, Notes notes, CompletableFuture<FileInfo> change) {
        var unused = watch(new Name(bucket, seen.key()), seen.version(), isOfMover(seen.version(), notes), change);
    }

    /** As {@link #watchNotes}, for a change that succeeds only on the current version. Its caller tries again, and its success needs no lookup. */
    public void watchCurrentNotes(String bucket, FileInfo seen, CompletableFuture<FileInfo> change) {
        var unused = watch(new Name(bucket, seen.key()), seen.version(), true, change.thenApply(changed -> true));
    }

    private static boolean isOfMover(VersionId seen, Notes notes) {
        return MoveClaim.in(notes).map(MoveClaim::source).equals(Optional.of(seen));
    }

    private <T> CompletableFuture<T> watch(Name file, VersionId seen, boolean comesBack, CompletableFuture<T> change) {
        return change.whenComplete((result, failure) -> {
            if (CompletionFailures.unwrap(failure) instanceof PreconditionFailedException) {
                look(file, seen, comesBack);
            } else if (result instanceof FileInfo changed
                    && changed.versioned()
                    && changed.version().equals(seen)) {
                // A change of notes succeeds even if its version is no longer the current one. Only a mover always
                // notices that.
                look(file, seen, isOfMover(seen, changed.notes()));
            } else if (losses.containsKey(file) || pauses.containsKey(file)) {
                loop.execute(() -> won(file));
            }
        });
    }

    /** Takes note that a change of this version was refused before its commit. */
    public void refused(String bucket, String key, VersionId seen, Notes notes, boolean comesBack) {
        look(new Name(bucket, key), seen, comesBack || isOfMover(seen, notes));
    }

    /** Looks in the background whether another version has replaced the one that a caller wanted to change. */
    private void look(Name file, VersionId seen, boolean comesBack) {
        long now = loop.time().millis();
        Duration age =
                Duration.ofMillis(Math.max(0, now - seen.notBeforeMillis().orElse(now)));
        if (age.compareTo(LONGEST_ATTEMPT) < 0) {
            buckets.registerOf(file.bucket, file.key, LONGEST_PAUSE)
                    .thenCompose(register -> versions.newest(register, LONGEST_PAUSE))
                    .thenAcceptAsync(current -> judge(file, seen, age, comesBack, current), loop::execute);
        }
    }

    private void judge(Name file, VersionId seen, Duration age, boolean comesBack, RegisterValue current) {
        Losses before = losses.getOrDefault(file, new Losses(0, VersionId.NONE));
        if (StoredVersion.current(current)
                .filter(winner -> !winner.id().equals(seen))
                .isEmpty()) {
            won(file);
        } else if (losses.size() < MOST_FILES) {
            Losses now = new Losses(before.count + (before.seen.equals(seen) ? 0 : 1), seen);
            losses.put(file, now);
            loop.schedule(LONGEST_ATTEMPT, () -> losses.remove(file, now));
            long overtakenBy = 1
                    + current.ancestors().stream()
                            .takeWhile(write -> !write.id().equals(seen))
                            .count();
            if (now.count >= LOSSES_OF_BUSY_FILE || (comesBack && overtakenBy >= LOSSES_OF_BUSY_FILE)) {
                pauseEverywhere(file, age.multipliedBy(PAUSE_IN_AGES).plus(SHORTEST_PAUSE.multipliedBy(now.count)));
            }
        }
    }

    private void won(Name file) {
        losses.remove(file);
        if (pauses.containsKey(file)) {
            pauseEverywhere(file, Duration.ZERO);
        }
    }

    private void pauseEverywhere(Name file, Duration time) {
        pauseHere(file, time);
        WireWriter message =
                MessageKind.GIVE_WAY.request().text(file.bucket).text(file.key).uint((int) time.toMillis());
        otherNodes.get().stream()
                .filter(rpc::reachable)
                .forEach(other -> rpc.ask(other, message, LONGEST_PAUSE, answer -> true));
    }

    /** A further pause replaces the present one, and takes over its waiting writes. */
    private void pauseHere(Name file, Duration time) {
        CompletableFuture<Boolean> pause = new CompletableFuture<>();
        CompletableFuture<Boolean> former = pauses.put(file, pause);
        if (former != null) {
            pause.thenAccept(former::complete);
        }
        loop.schedule(Times.min(time, LONGEST_PAUSE), () -> {
            if (pauses.remove(file, pause)) {
                pause.complete(true);
            }
        });
    }
}
