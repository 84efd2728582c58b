package io.keplerfs.sim.whole;

import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.Conflicts;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.sim.whole.KeyHistory.Call;
import io.keplerfs.sim.whole.KeyHistory.Kind;
import io.keplerfs.sim.whole.KeyHistory.Result;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Calls one random operation after the other, each on a random running node. */
final class RandomClient {
    private final WholeSimulation world;
    private final String name;
    private final SplittableRandom random;
    private final double paceMillis;
    /** Number of files written fast so far. */
    private int fastFiles;

    private @Nullable KeyHistory fast;
    private @Nullable WholeNode fastNode;
    private @Nullable Running running;

    /** The current call. */
    private record Running(WholeNode node, String what, Runnable died) {}

    RandomClient(WholeSimulation world, String name, double paceMillis) {
        this.world = world;
        this.name = name;
        this.random = world.loop().fork();
        this.paceMillis = paceMillis;
        later();
    }

    private void later() {
        world.loop().after((long) (random.nextDouble(0.1, paceMillis) * 1e6), this::next);
    }

    boolean isWaiting() {
        return running != null;
    }

    @Override
    public String toString() {
        Running call = running;
        return name + (call == null ? "" : "@" + call.node().name() + " " + call.what());
    }

    /** Ends the current call if it runs on this node, which has crashed. */
    void nodeDied(WholeNode node) {
        Running call = running;
        if (call != null && call.node() == node) {
            running = null;
            call.died().run();
            later();
        }
    }

    private void next() {
        if (world.isOver()) {
            return;
        }
        Optional<WholeNode> node = world.someNode(random);
        if (node.isEmpty()) {
            later();
            return;
        }
        switch (random.nextInt(20)) {
            case 0 -> list(node.get());
            case 1, 2, 3 -> fast(node.get());
            case 4, 5 -> fenced(node.get(), world.fencedKey(random));
            case 6, 7, 8, 9 -> get(node.get(), world.key(random));
            case 10 -> delete(node.get(), world.key(random), 0);
            case 11 -> interruptedPut(node.get(), world.key(random));
            case 12 -> rival(node.get());
            case 13 -> copy(node.get(), world.key(random));
            default -> put(node.get(), world.key(random));
        }
    }

    private <T> void run(
            WholeNode node, String what, CompletableFuture<T> call, Runnable died, BiConsumer<T, Throwable> ended) {
        Running mine = new Running(node, what, died);
        running = mine;
        call.whenComplete((result, failure) -> {
            if (running == mine) {
                running = null;
                ended.accept(result, CompletionFailures.unwrap(failure));
                later();
            }
        });
    }

    private Bucket bucket(WholeNode node) {
        return node.cluster().bucket(WholeSimulation.BUCKET);
    }

    private Call begin(WholeNode node, KeyHistory history, Kind kind, long token, int base, byte[] content) {
        String who = name + "@" + node.name();
        return history.begin(
                kind,
                kind == Kind.GET ? 0 : world.nextOp(content),
                token,
                base,
                who,
                content,
                world.loop().nowNanos());
    }

    private void end(Call call, Result result) {
        call.result = result;
        call.returned = world.loop().nowNanos();
        world.count(call.kind + " " + result);
        world.trace().note(call.hashOf(), call::toString);
    }

    private Duration timeout() {
        return Duration.ofMillis(random.nextInt(300, 20_000));
    }

    private void put(WholeNode node, KeyHistory history) {
        int choice = random.nextInt(6);
        Optional<FileInfo> seen = world.lastSeen(history.key);
        Kind kind = choice == 0 ? Kind.CREATE : choice < 3 && seen.isPresent() ? Kind.SWAP : Kind.PUT;
        int base = kind == Kind.SWAP ? WholeSimulation.opOf(seen.orElseThrow()) : 0;
        Call call = begin(node, history, kind, 0, base, world.contents().draw(random));
        PutOptions options = options(call);
        if (kind == Kind.CREATE) {
            options = options.withIfAbsent();
        } else if (kind == Kind.SWAP) {
            options = options.withIfMatch(seen.orElseThrow().etag());
        }
        send(node, history, call, options);
    }

    private PutOptions options(Call call) {
        Durability durability = random.nextInt(8) == 0 ? Durability.ALL : Durability.QUORUM;
        return PutOptions.defaults()
                .withMetadata("op", Integer.toString(call.op))
                .withDurability(durability)
                .withTimeout(timeout());
    }

    private void fenced(WholeNode node, KeyHistory history) {
        long token = world.nextToken();
        if (random.nextInt(4) == 0) {
            delete(node, history, token);
            return;
        }
        Call call =
                begin(node, history, Kind.FENCED_PUT, token, 0, world.contents().draw(random));
        // Some writers pause between getting their token and writing.
        world.loop().after(random.nextInt(3) == 0 ? 2_000_000_000L : 0, () -> {
            if (node.isServing()) {
                send(node, history, call, options(call).withFencingToken(token));
            } else {
                end(call, Result.NOTHING);
                later();
            }
        });
    }

    private void send(WholeNode node, KeyHistory history, Call call, PutOptions options) {
        boolean fast = options.durability() == Durability.FAST;
        CompletableFuture<FileInfo> put;
        if (!fast && call.content.length > WholeNode.INLINE && random.nextInt(4) == 0) {
            put = new RandomPartUpload(world, random, history.key, call.content, options).run();
        } else {
            put = random.nextBoolean()
                    ? bucket(node).putAsync(history.key, call.content, options)
                    : bucket(node).putAsync(history.key, new ByteArrayInputStream(call.content), options);
        }
        await(node, call, put, fast && node.ownsData);
    }

    /** Copies a version that others may replace meanwhile, as a whole or as two pieces. */
    private void copy(WholeNode node, KeyHistory history) {
        Optional<FileInfo> source = world.lastSeen(world.key(random).key);
        if (source.isEmpty()) {
            later();
            return;
        }
        Call call = begin(node, history, Kind.PUT, 0, 0, world.contentOf(WholeSimulation.opOf(source.get())));
        Piece whole = Piece.of(source.get());
        List<Piece> pieces = call.content.length > WholeNode.CHUNK && random.nextBoolean()
                ? List.of(whole.withRange(0, WholeNode.CHUNK), whole.withRange(WholeNode.CHUNK, Piece.TO_END))
                : List.of(whole);
        CompletableFuture<FileInfo> copy = bucket(node)
                .joinAsync(history.key, pieces, options(call))
                .whenComplete((file, failure) -> world.count(failure == null ? "COPY DONE" : "COPY FAILED"))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        CompletionFailures.unwrap(failure) instanceof NotFoundException
                                ? new UnavailableException("the source is gone")
                                : failure));
        await(node, call, copy, false);
    }

    private void await(WholeNode node, Call call, CompletableFuture<FileInfo> put, boolean fast) {
        run(node, call.toString(), put, () -> end(call, Result.MAYBE), (info, failure) -> {
            written(call, failure);
            if (failure == null && info != null) {
                world.remember(info);
                world.checkReceipt(info, call, node, fast);
            }
        });
    }

    private void written(Call call, @Nullable Throwable failure) {
        if (failure == null) {
            end(call, Result.DONE);
        } else if (failure instanceof PreconditionFailedException) {
            end(call, Result.REFUSED);
        } else if (failure instanceof UnavailableException) {
            end(call, Result.NOTHING);
        } else {
            end(call, Result.MAYBE);
            if (!(failure instanceof IndeterminateException)) {
                world.violation("an undocumented outcome: " + failure + " of " + call);
            }
        }
    }

    private void delete(WholeNode node, KeyHistory history, long token) {
        Call call = begin(node, history, Kind.DELETE, token, 0, new byte[0]);
        DeleteOptions options = DeleteOptions.defaults();
        CompletableFuture<Boolean> deleting =
                bucket(node).deleteAsync(history.key, token == 0 ? options : options.withFencingToken(token));
        run(
                node,
                call.toString(),
                deleting,
                () -> end(call, Result.MAYBE),
                (existed, failure) -> written(call, failure));
    }

    private void get(WholeNode node, KeyHistory history) {
        Call call = begin(node, history, Kind.GET, 0, 0, new byte[0]);
        read(node, history.key, GetOptions.defaults().withTimeout(timeout()), call, () -> {});
    }

    /** Reads the file and compares its bytes with those written. */
    void read(WholeNode node, String key, GetOptions options, Call call, Runnable then) {
        CompletableFuture<FileSnapshot> found = bucket(node).snapshotAsync(key, options);
        CompletableFuture<byte[]> bytes = found.thenCompose(
                snapshot -> snapshot.readAsync(0, (int) snapshot.info().sizeBytes()));
        run(node, call.toString(), bytes, () -> end(call, Result.MAYBE), (content, failure) -> {
            boolean known = found.isDone() && !found.isCompletedExceptionally();
            if (known) {
                call.seen = WholeSimulation.opOf(found.join().info());
                world.remember(found.join().info());
                if (SmallFiles.isCompressed(found.join())) {
                    world.count(WholeSimulation.READ_COMPRESSED);
                }
            } else if (failure instanceof NotFoundException) {
                call.seen = KeyHistory.ABSENT;
            }
            // The newest version is known even if its bytes cannot be read.
            end(call, call.seen >= 0 ? Result.DONE : Result.NOTHING);
            if (failure == null && content != null && !Arrays.equals(content, world.contentOf(call.seen))) {
                world.violation("wrong bytes: " + key + " of " + content.length + " bytes read by " + call);
            } else if (failure != null && !isDocumentedForReads(failure)) {
                world.violation("a file cannot be read: " + failure + " by " + call + " of " + key);
            }
            call.readable = failure == null || call.seen == KeyHistory.ABSENT;
            then.run();
        });
    }

    private void interruptedPut(WholeNode node, KeyHistory history) {
        Call call = begin(node, history, Kind.PUT, 0, 0, new byte[0]);
        InputStream interrupted = new InputStream() {
            private int left = WholeNode.CHUNK * 5 / 2;

            @Override
            public int read() throws IOException {
                if (left-- <= 0) {
                    throw new IOException("the client closed the connection");
                }
                return 7;
            }
        };
        CompletableFuture<FileInfo> put = bucket(node).putAsync(history.key, interrupted, options(call));
        run(node, call.toString(), put, () -> end(call, Result.NOTHING), (info, failure) -> {
            if (failure == null) {
                world.violation("an upload that broke off was acknowledged: " + call);
            }
            end(call, Result.NOTHING);
        });
    }

    /** Writes or reads a fast file. Only this client writes it, always on the same node, so its last acknowledged write is known. */
    private void fast(WholeNode node) {
        KeyHistory history = fast;
        WholeNode home = fastNode;
        if (history == null || home == null || history.isFull() || home.destroyed || (!home.ownsData && !home.isUp())) {
            history = world.fastKey("fast-" + name + "-" + fastFiles++);
            home = node;
            fast = history;
            fastNode = home;
            world.writesFastAt(history, home);
        }
        if (!home.isServing()) {
            later();
            return;
        }
        WholeNode at = home;
        KeyHistory file = history;
        if (random.nextInt(3) == 0) {
            Call call = begin(at, file, Kind.GET, 0, 0, new byte[0]);
            read(at, file.key, GetOptions.local(), call, () -> {
                // The node need not own the file. After it has delivered the fast write, it may no longer know the
                // file.
                boolean waits = at.onDisk(tables -> tables.pendingWrites(WholeSimulation.BUCKET)).stream()
                        .anyMatch(intent -> intent.key().key().equals(file.key));
                call.result = waits || !at.ownsData ? call.result : Result.NOTHING;
            });
            return;
        }
        Call call = begin(at, file, Kind.PUT, 0, 0, world.contents().draw(random));
        send(at, file, call, options(call).withDurability(Durability.FAST));
    }

    /** Writes a file fast on several nodes, or reads a version that lost such a conflict and is still kept. */
    private void rival(WholeNode node) {
        if (random.nextInt(3) == 0) {
            readConflict(node, random.nextInt(1000));
            return;
        }
        KeyHistory history = world.rivalKey(random);
        Call call = begin(node, history, Kind.PUT, 0, 0, world.contents().draw(random));
        Durability durability = random.nextInt(3) == 0 ? Durability.QUORUM : Durability.FAST;
        send(node, history, call, options(call).withDurability(durability));
    }

    private void readConflict(WholeNode node, int which) {
        Conflicts conflicts = bucket(node).conflicts();
        CompletableFuture<ConflictPage> listed = conflicts.listPageAsync(ListOptions.prefix(""));
        CompletableFuture<Boolean> whole = listed.thenCompose(page -> page.conflicts()
                        .isEmpty()
                ? CompletableFuture.completedFuture(true)
                : isWhole(
                        conflicts, page.conflicts().get(which % page.conflicts().size())));
        run(node, "a conflict", whole, () -> {}, (good, failure) -> {
            world.count(failure == null ? "CONFLICT DONE" : "CONFLICT NOTHING");
            if (failure == null ? !good : !isDocumentedForReads(failure)) {
                world.violation("the losing version of a conflict cannot be read by " + name + "@" + node.name() + ": "
                        + (failure == null ? "wrong bytes" : failure));
            }
        });
    }

    private CompletableFuture<Boolean> isWhole(Conflicts conflicts, Conflict conflict) {
        FileInfo loser = conflict.loser();
        return conflicts
                .snapshotAsync(loser.key(), loser.version(), GetOptions.defaults())
                .thenCompose(snapshot -> {
                    world.count("CONFLICT FOUND");
                    return snapshot.readAsync(0, (int) loser.sizeBytes());
                })
                .thenApply(bytes -> Arrays.equals(bytes, world.contentOf(WholeSimulation.opOf(loser))));
    }

    private static boolean isDocumentedForReads(Throwable failure) {
        return failure instanceof UnavailableException || failure instanceof NotFoundException;
    }

    private void list(WholeNode node) {
        long began = world.loop().nowNanos();
        run(node, "a listing", bucket(node).listPageAsync(ListOptions.prefix("")), () -> {}, (page, failure) -> {
            world.count(failure == null ? "LIST DONE" : "LIST NOTHING");
            if (failure == null && page != null && page.next().isEmpty()) {
                world.checkListing(listed(page), began);
            } else if (failure != null && !(failure instanceof UnavailableException)) {
                world.violation("an undocumented outcome of a listing: " + failure);
            }
        });
    }

    private static List<String> listed(ListPage page) {
        return page.files().stream().map(FileInfo::key).collect(Collectors.toList());
    }
}
