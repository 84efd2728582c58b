package io.keplerfs.sim.whole;

import static io.keplerfs.sim.whole.RandomBuckets.LASTING;
import static io.keplerfs.sim.whole.RandomBuckets.PASSING;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.sim.whole.FileLedger.Name;
import io.keplerfs.sim.whole.FileLedger.Write;
import io.keplerfs.sim.whole.KeyHistory.Result;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads files through all nodes of a {@link MembersSimulation}, and holds each answer against the {@link FileLedger}. No two
 * puts share a chunk, so that no put mends the loss of another one.
 */
final class LedgerClient {
    private static final String ONCE = "once-";
    private static final String FAST = "fast put";
    private static final int OVERWRITTEN_KEYS = 3;
    /** Longer than every pause. */
    private static final PutOptions PATIENT = PutOptions.defaults().withTimeout(Duration.ofMinutes(1));

    private final MembersSimulation world;
    private int keys;

    LedgerClient(MembersSimulation world) {
        this.world = world;
    }

    static boolean isWrittenOnce(RegisterKey key) {
        return key.bucket().equals(LASTING) && key.key().startsWith(ONCE);
    }

    void start() {
        for (int file = 0; file < 8; file++) {
            write(world.someNode());
        }
        keepCalling();
    }

    private void keepCalling() {
        world.loop.after(world.upTo(1_500), () -> {
            if (world.isBusy()) {
                callOnce();
            }
            if (!world.isOver()) {
                keepCalling();
            }
        });
    }

    /** Makes several calls within the next two seconds. */
    void burst() {
        for (int call = 0; call < 8; call++) {
            world.loop.after(world.upTo(2_000), this::callOnce);
        }
    }

    private void callOnce() {
        WholeNode node = world.someNode();
        switch (world.random.nextInt(10)) {
            case 0 -> list(node, world.anyOf(List.of(LASTING, PASSING)));
            case 1, 2, 3 -> get(node, world.anyOf(world.ledger.names()));
            case 4 -> delete(node, overwrittenName());
            default -> write(node);
        }
    }

    void write(WholeNode node) {
        switch (world.random.nextInt(12)) {
            case 0 -> put(node, world.buckets.takesWrites() ? newName(PASSING) : newName(LASTING));
            case 1, 2 -> put(node, overwrittenName());
            case 3, 4 -> putInParts(node);
            case 5, 6 -> copy(node);
            case 7 -> putFast(node);
            default -> put(node, newName(LASTING));
        }
    }

    Name newName(String bucket) {
        return new Name(bucket, ONCE + keys++);
    }

    Name overwrittenName() {
        return new Name(LASTING, "again-" + world.random.nextInt(OVERWRITTEN_KEYS));
    }

    private byte[] bytes(int least, int most) {
        byte[] content = new byte[world.random.nextInt(least, most)];
        world.random.nextBytes(content);
        return content;
    }

    private byte[] content() {
        return world.oneIn(3) ? bytes(16, WholeNode.INLINE / 2) : bytes(WholeNode.INLINE + 1, 3 * WholeNode.CHUNK);
    }

    /** Callers choose every other id: without a time, with the time of their node, or with one that is years ago. */
    private PutOptions options(WholeNode node) {
        long now = node.life().time().millis();
        long bits = world.random.nextLong();
        return switch (world.random.nextInt(6)) {
            case 0 -> PATIENT.withVersion(new VersionId(new UUID(bits, world.random.nextLong())));
            case 1 -> PATIENT.withVersion(VersionId.notBefore(now, bits));
            case 2 -> PATIENT.withVersion(VersionId.notBefore(now / 2, bits));
            default -> PATIENT;
        };
    }

    CompletableFuture<?> put(WholeNode node, Name name) {
        return put(node, name, content());
    }

    CompletableFuture<?> putChunks(WholeNode node) {
        return put(node, newName(LASTING), bytes(WholeNode.CHUNK, 3 * WholeNode.CHUNK));
    }

    private CompletableFuture<?> put(WholeNode node, Name name, byte[] content) {
        PutOptions options = options(node);
        return record(
                begin(name, node, "put", content),
                on(node, name.bucket(), bucket -> bucket.putAsync(name.key(), content, options)));
    }

    CompletableFuture<?> putFast(WholeNode node) {
        Name name = new Name(LASTING, "fast-" + keys++);
        byte[] content = content();
        PutOptions fast = PATIENT.withDurability(Durability.FAST);
        return record(
                begin(name, node, FAST, content),
                on(node, LASTING, bucket -> bucket.putAsync(name.key(), content, fast)));
    }

    /** The parts may wait for seconds until another node completes the upload. */
    void putInParts(WholeNode node) {
        Name name = newName(LASTING);
        byte[] content = bytes(WholeNode.CHUNK + 1, 2 * WholeNode.CHUNK);
        CompletableFuture<String> sent = on(
                node,
                LASTING,
                bucket -> bucket.beginPartsAsync(name.key(), PATIENT)
                        .thenCompose(upload -> Futures.all(
                                        List.of(0, 1),
                                        at -> upload.putAsync(
                                                at + 1,
                                                new ByteArrayInputStream(
                                                        content, at * WholeNode.CHUNK, WholeNode.CHUNK),
                                                PATIENT))
                                .thenApply(parts -> upload.id())));
        CompletableFuture<Void> due = new CompletableFuture<>();
        world.loop.after(world.upTo(world.oneIn(2) ? 1 : 5_000), () -> due.complete(null));
        record(
                begin(name, node, "multipart upload", content),
                sent.thenCombine(due, (id, now) -> id)
                        .thenCompose(id -> on(
                                world.oneIn(2) ? node : world.someNode(),
                                LASTING,
                                bucket ->
                                        bucket.partUploads().get(name.key(), id).completeAsync(PATIENT))));
    }

    private void copy(WholeNode node) {
        List<Write> sources = acknowledgedFiles();
        if (sources.isEmpty()) {
            return;
        }
        Write source = world.anyOf(sources);
        Name name = newName(LASTING);
        Piece whole = Piece.of(Objects.requireNonNull(source.receipt));
        boolean joins = Objects.requireNonNull(source.content).length > WholeNode.CHUNK && world.oneIn(2);
        List<Piece> pieces = joins
                ? List.of(whole.withRange(0, WholeNode.CHUNK), whole.withRange(WholeNode.CHUNK, Piece.TO_END))
                : List.of(whole);
        record(
                begin(name, node, joins ? "join" : "copy", source.content),
                on(node, LASTING, bucket -> bucket.joinAsync(name.key(), pieces, PATIENT)));
    }

    private List<Write> acknowledgedFiles() {
        return world.ledger.writes(write -> write.result == Result.DONE
                && write.name.bucket().equals(LASTING)
                && write.name.key().startsWith(ONCE));
    }

    private void delete(WholeNode node, Name name) {
        record(begin(name, node, "delete", null), on(node, name.bucket(), bucket -> bucket.deleteAsync(name.key())));
    }

    Write begin(Name name, WholeNode node, String how, byte @Nullable [] content) {
        return world.ledger.begin(name, node, how, content, world.loop.nowNanos());
    }

    private <T> CompletableFuture<T> on(WholeNode node, String bucket, Function<Bucket, CompletableFuture<T>> call) {
        return world.call(node, cluster -> call.apply(cluster.bucket(bucket)));
    }

    /** Enters the outcome of the call into the ledger. */
    CompletableFuture<?> record(Write write, CompletableFuture<?> call) {
        world.when(call, (answer, failure) -> {
            write.result = resultOf(write, failure);
            world.count(write.how + " " + write.result);
            if (failure == null) {
                write.visibleNanos = write.how.equals(FAST) ? Long.MAX_VALUE : world.loop.nowNanos();
            }
            if (answer instanceof FileInfo receipt) {
                write.receipt = receipt;
                world.buckets.checkSettings(write, receipt);
                checkReplicas(write);
            }
        });
        return call;
    }

    /**
     * A node that has left may be wiped at this very moment, so a member must have each chunk of an acknowledged file. Only the reads at
     * the end check encrypted files and copies, whose chunks may have other ids.
     */
    private void checkReplicas(Write write) {
        boolean isOwn = write.how.equals("put") || write.how.equals("multipart upload");
        if (!isOwn || !write.name.bucket().equals(LASTING) || !write.name.key().startsWith(ONCE)) {
            return;
        }
        List<NodeId> left =
                world.ownership().map(known -> known.current().departed()).orElse(List.of());
        for (ChunkId id : ContentGenerator.chunksOf(Objects.requireNonNull(write.content))) {
            List<WholeNode> holders = world.machines.nodes.stream()
                    .filter(node -> node.diskContent.hasGood(id))
                    .toList();
            if (!holders.isEmpty() && holders.stream().allMatch(node -> node.destroyed || left.contains(node.id()))) {
                world.violation(
                        "a file is lost with " + MembersSimulation.names(holders) + ", which have left: " + write);
            }
        }
    }

    private Result resultOf(Write write, @Nullable Throwable failure) {
        if (failure == null) {
            return Result.DONE;
        } else if (failure instanceof UnavailableException
                || (failure instanceof InvalidRequestException && write.how.equals(FAST))) {
            return Result.NOTHING;
        }
        // A restart with a wrong clock moves the time of the cluster by hours, after which uploads expire here.
        boolean mayBeGone = (write.how.equals("multipart upload") && world.hasTimeJumped())
                || !world.buckets.existsSince(write.name.bucket(), write.beganNanos);
        if (!(failure instanceof IndeterminateException || (failure instanceof NotFoundException && mayBeGone))) {
            world.violation("an undocumented outcome: " + failure + " of " + write);
        }
        return Result.MAYBE;
    }

    /** Only the lost disk of this node had promised to keep its fast writes. */
    void forgetUndelivered(WholeNode lost) {
        if (!lost.onDisk(
                tables -> tables.queued() == 0 && tables.pendingWrites(LASTING).isEmpty())) {
            world.ledger
                    .writes(write -> write.through == lost && write.how.equals(FAST))
                    .forEach(write -> world.ledger.forget(write.name));
        }
    }

    /** Completes with the bytes, or with null if there is no such file. */
    private CompletableFuture<byte @Nullable []> read(
            WholeNode node, Name name, Function<Bucket, CompletableFuture<FileSnapshot>> find) {
        return on(
                        node,
                        name.bucket(),
                        bucket -> find.apply(bucket)
                                .thenCompose(file ->
                                        file.readAsync(0, (int) file.info().sizeBytes())))
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, null));
    }

    CompletableFuture<?> get(WholeNode node, Name name) {
        long began = world.loop.nowNanos();
        CompletableFuture<byte @Nullable []> read =
                read(node, name, bucket -> bucket.snapshotAsync(name.key(), GetOptions.defaults()));
        world.when(read, (found, failure) -> {
            if (hasAnswer("get", failure) && world.ledger.has(name) && !world.ledger.allows(name, began, found)) {
                world.violation(
                        (found == null ? "a file is lost: " : "a read is outdated or wrong: ") + name + " through "
                                + node.name() + " at " + began / 1e9 + " s, after " + world.ledger.describe(name));
            }
        });
        return read;
    }

    void list(WholeNode node, String bucket) {
        long began = world.loop.nowNanos();
        CompletableFuture<List<String>> listing = on(node, bucket, files -> files.listPageAsync(ListOptions.prefix("")))
                .thenApply(page -> page.files().stream().map(FileInfo::key).toList())
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, List.of()));
        world.when(listing, (listed, failure) -> {
            if (hasAnswer("listing", failure)) {
                world.ledger.names().stream()
                        .filter(name -> name.bucket().equals(bucket) && !listed.contains(name.key()))
                        .filter(name -> !world.ledger.allows(name, began, null))
                        .forEach(name -> world.violation("a file is lost: a listing through " + node.name() + " at "
                                + began / 1e9 + " s lacks " + world.ledger.describe(name)));
            }
        });
    }

    private boolean hasAnswer(String call, @Nullable Throwable failure) {
        world.count(call + (failure == null ? " DONE" : " NOTHING"));
        if (failure != null
                && !(failure instanceof UnavailableException || failure instanceof IndeterminateException)) {
            world.violation("a file is lost or damaged: a " + call + " fails with " + failure);
        }
        return failure == null;
    }

    /** Reads one file while no fault is left but a small disk. */
    void requireRead() {
        acknowledgedFiles().stream()
                .findFirst()
                .ifPresent(write -> insist(write.name, () -> get(world.someNode(), write.name)));
    }

    /** Reads every file and every kept version through the nodes that are left. */
    void readEverything() {
        world.require(
                () -> world.nodes(node -> true).stream()
                        .allMatch(node -> node.onDisk(tables -> tables.pendingWrites(LASTING))
                                .isEmpty()),
                Duration.ofMinutes(10),
                "a fast write is never delivered");
        world.ledger
                .writes(write -> write.how.equals(FAST) && write.result == Result.DONE)
                .forEach(write -> write.visibleNanos = world.loop.nowNanos() - 1);
        for (Name name : world.ledger.names()) {
            insist(name, () -> get(world.someNode(), name));
        }
        for (Write write :
                world.ledger.writes(write -> write.isKept && write.name.key().startsWith("again-"))) {
            insist(write.name, () -> getVersion(write));
        }
        list(world.someNode(), LASTING);
        insist(new Name(LASTING, "a new file"), () -> putChunks(world.someNode()));
    }

    private CompletableFuture<?> getVersion(Write write) {
        VersionId version = Objects.requireNonNull(write.receipt).version();
        CompletableFuture<byte @Nullable []> read = read(
                world.someNode(),
                write.name,
                bucket -> bucket.versions().snapshotAsync(write.name.key(), version, GetOptions.defaults()));
        world.when(read, (found, failure) -> {
            if (hasAnswer("get of a version", failure) && !Arrays.equals(found, write.content)) {
                world.violation("a version is lost: " + write);
            }
        });
        return read;
    }

    /** A read may be unavailable while a replica is being repaired, but not for minutes. */
    private void insist(Name name, Supplier<CompletableFuture<?>> call) {
        Optional<Throwable> failure = world.await(call.get());
        for (int seconds = 1; failure.isPresent() && seconds <= 64; seconds *= 2) {
            world.pass(Duration.ofSeconds(seconds));
            failure = world.await(call.get());
        }
        failure.ifPresent(why -> world.violation(
                "a file is lost: " + name + " stays unavailable after " + world.ledger.describe(name) + ": " + why));
        world.pass(Duration.ZERO);
    }
}
