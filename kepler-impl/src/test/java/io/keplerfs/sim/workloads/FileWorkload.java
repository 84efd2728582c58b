package io.keplerfs.sim.workloads;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Iterables;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.sim.plans.Fault;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.plans.Operator;
import io.keplerfs.sim.plans.Order;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.pool.Pool;
import io.keplerfs.sim.whole.ContentGenerator;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.sim.workloads.KeyHistory.Call;
import io.keplerfs.sim.workloads.KeyHistory.Kind;
import io.keplerfs.sim.workloads.KeyHistory.Result;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads files through all nodes, and records each call in the {@link KeyHistory} of its key. That history must be
 * linearizable, and serves as the ledger of what must be readable in the end. It also sets the pace of the {@link PlannedPool}, which has
 * the files with many writers.
 *
 * <p>Most of its own files are written once with bytes of their own, so that no put mends the loss of another one. A key belongs to the
 * cluster in which it was first written, and rests from the end of that cluster.
 */
public final class FileWorkload implements Workload {
    private static final int MOST_OPEN = 12;
    /** Longer than every pause. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Is told of each acknowledged write. */
    BiConsumer<Call, FileInfo> onReceipt = (call, receipt) -> {};

    private final Simulation run;
    private final World world;
    private final ContentGenerator contents = new ContentGenerator();
    private final List<KeyHistory> histories = new ArrayList<>();
    /** The keys that take further calls, by their role. */
    private final Map<String, KeyHistory> current = new HashMap<>();
    /** All writes by their number, from 1. */
    private final List<Call> writes = new ArrayList<>();

    private int open;
    /** Whether the last checks have begun, before which a lost bucket is created again. */
    private boolean hasBucket;

    /** How many acknowledged files have a size at which only a put stores them inline. */
    public int largeInlineFiles;

    public FileWorkload(Simulation run) {
        this.run = run;
        this.world = run.world;
        contents.repeats = run.plan.has(Feature.COMPRESSION);
    }

    BucketSettings firstSettings() {
        BucketSettings settings = BucketSettings.DEFAULTS;
        settings = run.plan.has(Feature.VERSIONS) ? settings.withVersioning(Versioning.ON) : settings;
        settings = run.plan.has(Feature.ENCRYPTION) ? settings.withEncryption() : settings;
        return run.plan.has(Feature.EXPIRY) ? ExpiryWorkload.withRules(settings) : settings;
    }

    @Override
    public void begin() {
        Set<Optional<UUID>> clusters = new HashSet<>();
        for (WholeNode node : run.owners()) {
            if (clusters.add(Simulation.clusterOf(node))) {
                insist(
                        "no bucket",
                        () -> world.call(node, cluster -> cluster.createBucketAsync(World.BUCKET, firstSettings())));
                for (int left = world.random.nextInt(5, 40); left > 0; left--) {
                    world.failureOf(put(node, newKey("once", node)));
                }
            }
        }
    }

    @Override
    public CompletableFuture<?> step() {
        if (open < MOST_OPEN) {
            call(world.someNode());
        }
        return completedFuture(null);
    }

    /** Makes several calls through this node within a few milliseconds. */
    public void burst(WholeNode node) {
        for (int left = open < 2 * MOST_OPEN ? 5 : 0; left > 0; left--) {
            world.loop.after(world.upTo(6), () -> call(node));
        }
    }

    public boolean isIdle() {
        return open == 0;
    }

    private void call(WholeNode node) {
        if (node.ownership() == null || run.isOver() || !isAtHome(newHome(node))) {
            return;
        }
        switch (world.random.nextInt(20)) {
            case 0 -> list(node);
            case 1, 2 -> anyFile(node, file -> !file.isFull()).ifPresent(file -> get(node, file));
            case 3, 4, 5, 6, 7 -> run.pool.meet(node);
            case 8, 9, 10, 11, 12 -> {
                // A meeting makes several calls.
            }
            case 13, 14, 15 -> withFeature(Feature.FAST_WRITES, node, () -> fast(node));
            case 16 -> withFeature(Feature.PARTS, node, () -> putInParts(node, newKey("once", node)));
            case 17 -> withFeature(Feature.COPIES, node, () -> copy(node));
            default -> putOnce(node);
        }
    }

    private void withFeature(Feature feature, WholeNode node, Supplier<CompletableFuture<?>> call) {
        if (run.plan.has(feature)) {
            run.during(feature, call.get());
        } else {
            putOnce(node);
        }
    }

    /** While clusters are apart, some keys are written in all of them. */
    void putOnce(WholeNode node) {
        if (run.areApart() && world.oneIn(2)) {
            KeyHistory file = current.computeIfAbsent("both " + world.random.nextInt(4), role -> newKey("both", node));
            file.hasRivals = true;
            var unused = world.oneIn(5) ? delete(node, file) : put(node, file);
        } else {
            put(node, newKey("once", node));
        }
    }

    private static UUID newHome(WholeNode node) {
        return Simulation.clusterOf(node).orElseThrow();
    }

    private boolean isAtHome(UUID cluster) {
        return run.plan.clusters.size() == 1 || !run.invariants.hasEnded(cluster);
    }

    private KeyHistory newKey(String role, WholeNode node) {
        KeyHistory file = new KeyHistory("%s-%04d".formatted(role, histories.size()), newHome(node));
        histories.add(file);
        return file;
    }

    private Optional<KeyHistory> anyFile(WholeNode node, Predicate<KeyHistory> which) {
        List<KeyHistory> files = histories.stream()
                .filter(file -> file.lastSeen != null && file.home.equals(newHome(node)) && which.test(file))
                .filter(file -> file.is("once"))
                .toList();
        return files.isEmpty() ? Optional.empty() : Optional.of(world.anyOf(files));
    }

    private Call begin(WholeNode node, KeyHistory file, Kind kind, byte[] content) {
        Call call = new Call(file, kind, kind == Kind.GET ? 0 : writes.size() + 1, node, content, run.now());
        file.calls.add(call);
        if (kind != Kind.GET) {
            writes.add(call);
        }
        return call;
    }

    private Call beginPut(WholeNode node, KeyHistory file) {
        boolean isUnique = file.is("once") || world.oneIn(3);
        Call call = begin(node, file, Kind.PUT, isUnique ? contents.unique(world.random) : contents.draw(world.random));
        call.isUnique = isUnique;
        return call;
    }

    private Duration timeout() {
        return Duration.ofMillis(world.random.nextInt(300, 20_000));
    }

    private PutOptions options(Call call) {
        PutOptions options = PutOptions.defaults().withMetadata("op", Integer.toString(call.op));
        call.isPatient = call.file.is("once") && !world.oneIn(4);
        return call.isPatient
                ? options.withTimeout(PATIENCE)
                : options.withTimeout(timeout()).withDurability(world.oneIn(8) ? Durability.ALL : Durability.QUORUM);
    }

    /** Callers choose every other id: without a time, with the time of their node, or with one that is years ago. */
    private CompletableFuture<?> put(WholeNode node, KeyHistory file) {
        Call call = beginPut(node, file);
        PutOptions options = options(call);
        long now = node.life().time().millis();
        long bits = world.random.nextLong();
        return send(
                call,
                switch (file.is("both") ? 3 : world.random.nextInt(6)) {
                    case 0 -> options.withVersion(new VersionId(new UUID(bits, world.random.nextLong())));
                    case 1 -> options.withVersion(VersionId.notBefore(now, bits));
                    case 2 -> options.withVersion(VersionId.notBefore(now / 2, bits));
                    default -> options;
                });
    }

    /** One caller writes this key through one node, so that its last acknowledged write is known. */
    private CompletableFuture<?> fast(WholeNode node) {
        KeyHistory file = current.compute(
                "fast" + node.name() + newHome(node),
                (same, last) ->
                        last == null || last.isFull() || last.isBusy() || world.oneIn(4) ? newKey("fast", node) : last);
        if (file.calls.isEmpty() || !world.oneIn(3)) {
            return putFast(node, file);
        }
        // The node need not own the file. After it has delivered the fast write, it may no longer know the file.
        return read(
                begin(node, file, Kind.GET, new byte[0]),
                GetOptions.local(),
                () -> !node.ownsData
                        || Losses.pendingOf(node).stream()
                                .anyMatch(write -> write.key().key().equals(file.key)));
    }

    private CompletableFuture<?> putFast(WholeNode node, KeyHistory file) {
        Call call = beginPut(node, file);
        call.isFast = true;
        return send(call, options(call).withDurability(Durability.FAST));
    }

    /** Reads the losing versions of a key, and returns the numbers of their writes. */
    private CompletableFuture<List<Integer>> losers(WholeNode node, KeyHistory file) {
        return on(
                node,
                bucket -> bucket.conflicts()
                        .listPageAsync(ListOptions.prefix(file.key))
                        .thenCompose(page -> collect(
                                page.conflicts(),
                                conflict -> verified(bucket.conflicts()
                                        .snapshotAsync(
                                                file.key, conflict.loser().version(), GetOptions.defaults())))));
    }

    private static <T, R> CompletableFuture<List<R>> collect(List<T> all, Function<T, CompletableFuture<R>> each) {
        List<CompletableFuture<R>> calls = all.stream().map(each).toList();
        return Futures.all(calls, call -> call)
                .thenApply(done -> calls.stream().map(CompletableFuture::join).toList());
    }

    private CompletableFuture<?> send(Call call, PutOptions options) {
        boolean streams = world.oneIn(2);
        return written(
                call,
                on(
                        call.through,
                        bucket -> streams
                                ? bucket.putAsync(call.file.key, new ByteArrayInputStream(call.content), options)
                                : bucket.putAsync(call.file.key, call.content, options)));
    }

    private CompletableFuture<?> putInParts(WholeNode node, KeyHistory file) {
        Call call = begin(node, file, Kind.PUT, contents.unique(world.random, WholeNode.CHUNK + 1));
        PutOptions options = options(call);
        call.isPatient = false;
        call.isInParts = true;
        return written(call, new RandomPartUpload(run, call, options).run());
    }

    /** Copies a file, as a whole or as two pieces. */
    private CompletableFuture<?> copy(WholeNode node) {
        KeyHistory from = anyFile(node, any -> true).orElse(null);
        if (from == null) {
            return completedFuture(null);
        }
        FileInfo source = Objects.requireNonNull(from.lastSeen);
        Call call = begin(node, newKey("once", node), Kind.PUT, writes.get(opOf(source) - 1).content);
        call.file.sources.add(from);
        Piece whole = Piece.of(source);
        List<Piece> pieces = call.content.length > WholeNode.CHUNK && world.oneIn(2)
                ? List.of(whole.withRange(0, WholeNode.CHUNK), whole.withRange(WholeNode.CHUNK, Piece.TO_END))
                : List.of(whole);
        PutOptions options = options(call);
        call.isPatient = false;
        call.isCopy = true;
        return written(
                call,
                on(node, bucket -> bucket.joinAsync(call.file.key, pieces, options))
                        .exceptionallyCompose(failure -> failedFuture(
                                CompletionFailures.unwrap(failure) instanceof NotFoundException
                                        ? new IndeterminateException("the source is gone", VersionId.NONE)
                                        : failure)));
    }

    private CompletableFuture<?> delete(WholeNode node, KeyHistory file) {
        Call call = begin(node, file, Kind.DELETE, new byte[0]);
        return written(call, on(node, bucket -> bucket.deleteAsync(file.key)));
    }

    private <T> CompletableFuture<T> on(WholeNode node, Function<Bucket, CompletableFuture<T>> call) {
        return on(node, World.BUCKET, call);
    }

    private <T> CompletableFuture<T> on(WholeNode node, String bucket, Function<Bucket, CompletableFuture<T>> call) {
        return world.call(node, cluster -> call.apply(cluster.bucket(bucket)));
    }

    /** Completes like the call, after the check. */
    private <T> CompletableFuture<T> track(CompletableFuture<T> call, BiConsumer<T, @Nullable Throwable> check) {
        CompletableFuture<T> checked = new CompletableFuture<>();
        open++;
        world.when(call, (result, failure) -> {
            open--;
            check.accept(result, failure);
            var unused = failure == null ? checked.complete(result) : checked.completeExceptionally(failure);
        });
        return checked;
    }

    private void end(Call call, Result result) {
        call.result = result;
        call.returned = run.now();
        world.count(call.kind + " " + result);
        world.trace().note(call.op * 31L + result.name().hashCode(), () -> call.file.key + " " + call);
    }

    private CompletableFuture<?> written(Call call, CompletableFuture<?> answer) {
        KeyHistory file = call.file;
        return track(answer, (result, failure) -> {
            end(call, resultOf(call, failure));
            call.wasApart = run.areApart();
            // The call may have taken effect in the other cluster, which has not seen the earlier writes yet.
            file.hasRivals |= !isAtHome(file.home)
                    && file.calls.stream().filter(Call::mayCount).count() > 1;
            if (result instanceof FileInfo receipt) {
                acknowledged(call, receipt);
            } else if (failure != null && call.isPatient && !call.isFast && isUndisturbed(call.through)) {
                world.violation("a put fails although most owners can store it: " + failure + " of " + call);
            }
        });
    }

    /** A cluster that has called itself redundant must take puts while one node is stopped. */
    private boolean isUndisturbed(WholeNode through) {
        return run.overlaps.wereOnly(Fault.HICCUP, Order.STOP)
                && run.plan.limits.evictAfter().compareTo(run.plan.length) > 0
                && !run.faults.hasTakenHiccupsForDeath(through)
                && through.isServing()
                && through.lives() == 1
                && through.ownsData
                && !run.isOver();
    }

    private Result resultOf(Call call, @Nullable Throwable failure) {
        if (failure == null) {
            return Result.DONE;
        } else if (failure instanceof UnavailableException
                || (failure instanceof InvalidRequestException && call.isFast)) {
            return Result.NOTHING;
        } else if (!(failure instanceof IndeterminateException)
                && !isExplained(call.file, failure)
                && !isUploadFromBeforeEncryption(call, failure)) {
            world.violation("an undocumented outcome: " + failure + " of " + call.file.key + " " + call);
        }
        return Result.MAYBE;
    }

    private boolean isUploadFromBeforeEncryption(Call call, Throwable failure) {
        return call.isInParts && run.plan.has(Feature.SETTINGS) && Pool.isFromBeforeEncryption(failure);
    }

    private void acknowledged(Call call, FileInfo receipt) {
        if (opOf(receipt) != call.op) {
            world.violation("the receipt is of another write: " + receipt + " for " + call);
        }
        call.receipt = receipt;
        call.isKept = receipt.versioned() && !call.isFast;
        call.file.lastSeen = receipt;
        List<ChunkId> chunks = ContentGenerator.chunksOf(call.content, run.plan.limits.largeBytes());
        boolean mayBeEncrypted = run.plan.has(Feature.ENCRYPTION) || run.plan.has(Feature.SETTINGS);
        boolean isPlain = !mayBeEncrypted || (call.isUnique && chunks.stream().anyMatch(this::isOnAnyDisk));
        if (isPlain && !call.isFast && !call.isCopy) {
            call.chunks = chunks;
            run.invariants.acknowledged(call, chunks);
        }
        int size = call.content.length;
        if (size > run.plan.limits.mediumBytes() && chunks.isEmpty() && !call.isFast && !receipt.versioned()) {
            largeInlineFiles++;
        }
        reach(Feature.VERSIONS, receipt.versioned());
        reach(Feature.ENCRYPTION, call.isUnique && !chunks.isEmpty() && !isPlain);
        reach(Feature.MEDIUM_FILES, size > run.plan.limits.smallBytes() && chunks.isEmpty() && !call.isFast);
        reach(
                Feature.INDEX_CHUNKS,
                call.isUnique && chunks.size() > run.plan.limits.thresholds().directChunks());
        onReceipt.accept(call, receipt);
        run.faults.acknowledged(call.through);
    }

    private void reach(Feature feature, boolean isReached) {
        if (isReached && !run.isOver()) {
            run.overlaps.reach(feature);
        }
    }

    boolean isOnAnyDisk(ChunkId id) {
        return world.nodes.stream().anyMatch(node -> node.diskContent.files.containsKey(id));
    }

    private static int opOf(FileInfo info) {
        return Integer.parseInt(Objects.requireNonNull(info.metadata().get("op")));
    }

    private void get(WholeNode node, KeyHistory file) {
        read(
                begin(node, file, Kind.GET, new byte[0]),
                GetOptions.defaults().withTimeout(timeout()),
                () -> isAtHome(file.home));
    }

    /** @param counts whether the answer has to fit into the history */
    private CompletableFuture<?> read(Call call, GetOptions options, BooleanSupplier counts) {
        KeyHistory file = call.file;
        CompletableFuture<Integer> reading = on(call.through, bucket -> {
            CompletableFuture<FileSnapshot> found = bucket.snapshotAsync(file.key, options);
            return verified(found.thenApply(snapshot -> {
                        // The newest version is known even if its bytes cannot be read.
                        if (!snapshot.info().metadata().containsKey("op")) {
                            throw new CompletionException(new CorruptFileException("the stand-in of a lost manifest"));
                        }
                        call.seen = opOf(snapshot.info());
                        file.lastSeen = snapshot.info();
                        reach(Feature.COMPRESSION, SmallFiles.isCompressed(snapshot));
                        return snapshot;
                    }))
                    .exceptionallyCompose(failure -> {
                        boolean isAbsent =
                                call.seen < 0 && CompletionFailures.unwrap(failure) instanceof NotFoundException;
                        call.seen = isAbsent && !mayLackBucket() ? KeyHistory.ABSENT : call.seen;
                        return isAbsent ? completedFuture(KeyHistory.ABSENT) : failedFuture(failure);
                    });
        });
        return track(reading, (op, failure) -> {
            end(call, call.seen >= 0 && counts.getAsBoolean() ? Result.DONE : Result.NOTHING);
            mayFail(file, "a get", failure);
        });
    }

    /** Reads a version, compares it with the bytes of its write, and returns the number of that. */
    private CompletableFuture<Integer> verified(CompletableFuture<FileSnapshot> found) {
        return found.thenCompose(file -> file.readAsync(0, (int) file.info().sizeBytes())
                .thenApply(bytes -> {
                    int op = opOf(file.info());
                    if (!Arrays.equals(bytes, writes.get(op - 1).content)) {
                        world.violation("wrong bytes: " + file.info());
                    }
                    return op;
                }));
    }

    private void mayFail(KeyHistory file, String what, @Nullable Throwable failure) {
        boolean isDocumented = failure == null
                || failure instanceof UnavailableException
                || failure instanceof IndeterminateException
                || failure instanceof NotFoundException;
        if (!isDocumented && !isExplained(file, failure)) {
            world.violation("a file is lost or damaged: " + what + " of " + file.key + " fails with " + failure);
        }
    }

    private boolean isExplained(KeyHistory file, Throwable failure) {
        // The last checks begin when every evicted node that has its disk is a member again.
        boolean mayBeAway = !hasBucket && run.losses.mayBeAway();
        return (failure instanceof CorruptFileException && (mayBeAway || isDestroyed(file)))
                || (failure instanceof NotFoundException && (mayLackBucket() || !isAtHome(file.home)));
    }

    private boolean mayLackBucket() {
        return run.losses.isBucketForgotten(World.BUCKET) && !hasBucket;
    }

    /** A copy shares the chunks of its source without reading them. */
    private boolean isDestroyed(KeyHistory file, Set<KeyHistory> visited) {
        return run.losses.isUnreadable(file.key)
                || isForgotten(file)
                || (visited.add(file) && file.sources.stream().anyMatch(source -> isDestroyed(source, visited)));
    }

    private boolean isDestroyed(KeyHistory file) {
        return isDestroyed(file, new HashSet<>());
    }

    /** A fast write ends with its bucket. */
    private boolean isForgotten(KeyHistory file) {
        return run.losses.isForgotten(file.key)
                || (run.losses.isBucketForgotten(World.BUCKET)
                        && file.calls.stream().anyMatch(call -> call.isFast));
    }

    private void list(WholeNode node) {
        long began = run.now();
        UUID home = newHome(node);
        track(on(node, bucket -> bucket.listPageAsync(ListOptions.prefix(""))), (page, failure) -> {
            if (failure == null && page.next().isEmpty() && isAtHome(home)) {
                Set<String> listed = page.files().stream().map(FileInfo::key).collect(Collectors.toSet());
                histories.stream()
                        .filter(file -> (file.home.equals(home) || hasBucket) && !listed.contains(file.key))
                        .filter(file -> file.mustExistFrom(began) && !isDestroyed(file))
                        .forEach(file ->
                                world.violation("a file is lost: a listing through " + node.name() + " lacks " + file));
            } else if (failure != null
                    && !(failure instanceof UnavailableException || failure instanceof IndeterminateException)
                    && !mayLackBucket()
                    && isAtHome(home)) {
                world.violation("an undocumented outcome of a listing: " + failure);
            }
        });
    }

    /** Checks that some disk has each chunk of the files that are written once. A later read could be too late to tell why not. */
    public void checkChunksExist() {
        for (Call call : writes) {
            for (ChunkId id : call.file.is("once") ? call.chunks : List.<ChunkId>of()) {
                if (run.owners().stream().noneMatch(node -> node.diskContent.hasGood(id)) && !isDestroyed(call.file)) {
                    world.violation("a file is lost: no disk has chunk " + id + " of " + call.file);
                }
            }
        }
    }

    @Override
    public void check() {
        if (mayLackBucket()) {
            // The manual says to do this after a forced view.
            insist("no bucket", () -> world.call(world.someNode(), cluster -> cluster.createBucketAsync(World.BUCKET)));
        }
        hasBucket = true;
        world.require(
                () -> run.owners().stream()
                        .flatMap(node -> Losses.pendingOf(node).stream())
                        .findAny()
                        .isEmpty(),
                Simulation.ENDS_WITHIN,
                "a fast write is never delivered");
        run.invariants.everyOwnerHas(writes.stream()
                .filter(call -> call.file.is("once") && !isDestroyed(call.file))
                .flatMap(call -> call.chunks.stream())
                .toList());
        list(world.someNode());
        for (KeyHistory file : histories) {
            if (isDestroyed(file)) {
                checkDestroyed(file);
            } else {
                checkWhole(file);
            }
            if (!file.hasRivals && !isForgotten(file) && !file.isLinearizable()) {
                world.violation((file.is("once") ? "a file is lost: " : "not linearizable: ") + file);
            }
        }
        // The histories do not record the deletes that follow, so the listing must not see them.
        if (!isIdle()) {
            world.require(this::isIdle, Simulation.ENDS_WITHIN, "a call is never answered");
        }
        histories.stream().filter(this::isDestroyed).forEach(this::erase);
        insist("no progress", () -> put(world.someNode(), newKey("once", world.someNode())));
    }

    private CompletableFuture<?> readLast(KeyHistory file) {
        return read(
                begin(world.someNode(), file, Kind.GET, new byte[0]),
                GetOptions.defaults().withVerifySha256(),
                () -> true);
    }

    private void checkDestroyed(KeyHistory file) {
        if (world.failureOf(readLast(file)).isPresent() && run.owners().size() >= World.REPLICATION) {
            world.pass(Duration.ofSeconds(5));
            if (world.failureOf(readLast(file)).isPresent()) {
                run.invariants.isNotCalledRedundant(file.key);
            }
        }
    }

    /** A write that keeps no version may have replaced an arriving one. A merge cannot tell, and keeps that as a conflict. */
    private static CompletableFuture<FileSnapshot> keptVersion(Bucket bucket, KeyHistory file, VersionId version) {
        boolean isInDoubt =
                file.is("both") && file.calls.stream().anyMatch(call -> call.kind != Kind.GET && !call.isKept);
        return bucket.versions()
                .snapshotAsync(file.key, version, GetOptions.defaults())
                .exceptionallyCompose(
                        failure -> isInDoubt && CompletionFailures.unwrap(failure) instanceof NotFoundException
                                ? bucket.conflicts().snapshotAsync(file.key, version, GetOptions.defaults())
                                : CompletableFuture.failedFuture(failure));
    }

    private void checkWhole(KeyHistory file) {
        insist("a file is lost: " + file.key + " stays unavailable", () -> readLast(file));
        Set<Integer> kept = new HashSet<>(Set.of(Iterables.getLast(file.calls).seen));
        for (Call call : file.calls) {
            if (call.isKept && !file.is("once") && !run.losses.isBucketForgotten(World.BUCKET)) {
                VersionId version = Objects.requireNonNull(call.receipt).version();
                kept.add(insist(
                        "a version is lost: " + file.key + " " + call,
                        () -> on(world.someNode(), bucket -> verified(keptVersion(bucket, file, version)))));
            }
        }
        if (file.hasRivals) {
            kept.addAll(insist("a conflict is lost: " + file.key, () -> losers(world.someNode(), file)));
        }
        if (file.is("both")) {
            insist(
                            "no versions: " + file.key,
                            () -> on(
                                    world.someNode(),
                                    bucket -> bucket.versions()
                                            .listPageAsync(ListOptions.prefix(file.key), Optional.empty())))
                    .versions()
                    .stream()
                    .filter(version -> !version.marker())
                    .forEach(version -> kept.add(opOf(version.file())));
            file.checkMerged(kept).ifPresent(why -> world.violation(why + " after a merge: " + file));
        }
    }

    public void eraseAll() {
        histories.forEach(this::erase);
    }

    private void erase(KeyHistory file) {
        erase(World.BUCKET, file.key);
        file.calls.forEach(call -> call.chunks = List.of());
    }

    /** Removes a file with all its versions and conflicts. That must work for a damaged one too. */
    void erase(String name, String key) {
        DeleteOptions options = DeleteOptions.defaults();
        AtomicBoolean isRepeated = new AtomicBoolean();
        insist(
                "a file cannot be deleted: " + key,
                () -> (isRepeated.getAndSet(true) && run.losses.isUnreadable(key)
                                ? giveUpMissing(name, key)
                                : CompletableFuture.completedFuture(null))
                        .thenCompose(givenUp -> eraseOnce(name, key, options)));
    }

    /** Follows the advice of {@code kepler repair missing}, because no listing shows the versions of a lost page. */
    private CompletableFuture<?> giveUpMissing(String name, String key) {
        WholeNode node = world.someNode();
        return world.call(node, cluster -> cluster.admin().repair().missingFilesAsync("", 500))
                .thenCompose(missing -> on(
                        node,
                        name,
                        bucket -> collect(
                                missing.files().stream()
                                        .filter(file -> file.bucket().equals(bucket.name())
                                                && file.key().equals(key))
                                        .flatMap(file -> file.versions().stream())
                                        .toList(),
                                id -> giveUp(bucket, key, id))));
    }

    /**
     * A bucket with holds gives up a lost page only with the override that its refusal names. The removal is also refused if it
     * has restored the page.
     */
    private static CompletableFuture<Optional<FileVersion>> giveUp(Bucket bucket, String key, VersionId id) {
        DeleteOptions options = DeleteOptions.defaults();
        return bucket.versions()
                .deleteAsync(key, id, options)
                .exceptionallyCompose(Futures.recover(
                        ForbiddenException.class,
                        refused -> bucket.versions().deleteAsync(key, id, options.withHoldOverridden())))
                .exceptionallyCompose(Futures.fallback(PreconditionFailedException.class, Optional.empty()));
    }

    /** The removal of a lost page restores it if the node has it in its cache. Its versions then come back with their holds. */
    private CompletableFuture<FileInfo> releaseHold(Bucket bucket, FileInfo file) {
        return file.notes().hold().legal() && run.losses.isUnreadable(file.key())
                ? Operator.clearLegalHold(bucket, file.key(), file.version())
                : completedFuture(file);
    }

    private CompletableFuture<?> eraseOnce(String name, String key, DeleteOptions options) {
        return on(
                world.someNode(),
                name,
                bucket -> bucket.deleteAsync(key, options)
                        .thenCompose(
                                deleted -> bucket.versions().listPageAsync(ListOptions.prefix(key), Optional.empty()))
                        .thenCompose(page -> collect(
                                page.versions(),
                                version -> releaseHold(bucket, version.file())
                                        .thenCompose(free -> bucket.versions()
                                                .deleteAsync(key, version.file().version(), options))))
                        .thenCompose(removed -> bucket.conflicts().listPageAsync(ListOptions.prefix(key)))
                        .thenCompose(page -> collect(
                                page.conflicts(),
                                conflict -> bucket.conflicts()
                                        .dropAsync(key, conflict.loser().version()))));
    }

    /** A call may be unavailable while a replica is being repaired, but not for minutes. */
    public <T> T insist(String otherwise, Supplier<? extends CompletableFuture<? extends T>> call) {
        for (int seconds = 1; ; seconds *= 2) {
            CompletableFuture<? extends T> answer = call.get();
            Optional<Throwable> failure = world.failureOf(answer);
            if (failure.isEmpty()) {
                return answer.join();
            } else if (seconds > (Pool.isBehindMove(failure.get()) ? 256 : 64)) {
                world.violation(otherwise + ": " + failure.get());
            }
            world.pass(Duration.ofSeconds(seconds));
        }
    }
}
