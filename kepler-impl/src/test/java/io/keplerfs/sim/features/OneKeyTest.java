package io.keplerfs.sim.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.FaultyNetwork;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Lets many callers write one key through three whole nodes. */
@Tag("long")
@Tag("busy")
class OneKeyTest {
    private static final int WRITERS = 32;
    private static final int INLINE = WholeNode.INLINE;
    private static final int CHUNKED = 2 * WholeNode.INLINE;

    /** What other callers do with the key meanwhile. */
    enum Beside {
        NOTHING,
        DELETES,
        SWAPS,
        READS
    }

    private static final class Crowd {
        final ClustersApart apart;
        final List<Throwable> failedPuts = new ArrayList<>();
        final List<Throwable> failedBeside = new ArrayList<>();
        final List<VersionId> written = new ArrayList<>();
        private final Map<Integer, Integer> requests = new HashMap<>();
        Consumer<NodeId> onForward = owner -> {};
        private int contents;

        Crowd(long seed, Release release) {
            apart = new ClustersApart(seed, List.of(3), Duration.ofDays(100), node -> release);
            apart.world.network().watcher = (to, kind, isAnswer, message) -> {
                if (!isAnswer) {
                    requests.merge(kind, 1, Integer::sum);
                }
                if (!isAnswer && kind == MessageKind.FORWARD.code()) {
                    onForward.accept(to);
                }
            };
        }

        Crowd(long seed) {
            this(seed, Release.THIS);
        }

        int requests(MessageKind kind) {
            return requests.getOrDefault(kind.code(), 0);
        }

        WholeNode node(NodeId id) {
            return apart.nodes.stream()
                    .filter(node -> node.id().equals(id))
                    .findFirst()
                    .orElseThrow();
        }

        Bucket files(int caller) {
            return ClustersApart.files(apart.nodes.get(caller % 3));
        }

        void keepVersions() {
            apart.await(apart.nodes
                    .get(0)
                    .cluster()
                    .changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
        }

        byte[] content(int size) {
            return ("%0" + size + "d").formatted(contents++).getBytes(UTF_8);
        }

        /** All callers begin at the same moment, and each makes one call after the other. */
        CompletableFuture<Void> begin(String key, int size, int calls, Beside beside) {
            CompletableFuture<Void> others =
                    callers(beside == Beside.NOTHING ? 0 : 8, calls, failedBeside, files -> switch (beside) {
                        case DELETES -> files.deleteAsync(key);
                        case SWAPS -> swap(files, key, size);
                        case READS, NOTHING -> files.findAsync(key);
                    });
            return CompletableFuture.allOf(
                    others,
                    callers(
                            WRITERS,
                            calls,
                            failedPuts,
                            files ->
                                    files.putAsync(key, content(size)).thenApply(file -> written.add(file.version()))));
        }

        private CompletableFuture<?> swap(Bucket files, String key, int size) {
            PutOptions plain = PutOptions.defaults();
            return files.findAsync(key)
                    .thenApply(seen ->
                            seen.map(file -> plain.withIfMatch(file.etag())).orElse(plain.withIfAbsent()))
                    .thenCompose(options -> files.putAsync(key, content(size), options))
                    .exceptionallyCompose(Futures.fallback(PreconditionFailedException.class, null));
        }

        private CompletableFuture<Void> callers(
                int count, int calls, List<Throwable> failures, Function<Bucket, CompletableFuture<?>> call) {
            return Futures.all(IntStream.range(0, count).boxed().toList(), caller -> {
                Bucket files = files(caller);
                CompletableFuture<Boolean> last = completedFuture(true);
                for (int i = 0; i < calls; i++) {
                    last = last.thenCompose(before -> call.apply(files)
                            .handle((done, failure) ->
                                    failure == null || failures.add(CompletionFailures.unwrap(failure))));
                }
                return last;
            });
        }

        List<VersionId> versions(WholeNode node, String key) {
            return apart
                    .await(ClustersApart.files(node)
                            .versions()
                            .listPageAsync(ListOptions.prefix(key), Optional.empty()))
                    .versions()
                    .stream()
                    .map(version -> version.file().version())
                    .toList();
        }
    }

    /** Each key begins anew, so most of these writes fall into the first moments of contention. */
    @ParameterizedTest
    @CsvSource({
        "false, false, NOTHING",
        "false, false, DELETES",
        "false, false, SWAPS",
        "false, false, READS",
        "true, false, DELETES",
        "false, true, DELETES",
        "true, true, SWAPS"
    })
    @Tag("promise")
    @Tag("seeds")
    void noPlainPutFails(boolean chunked, boolean versioned, Beside beside) {
        Seeds.each(Seeds.count(1), seed -> {
            Crowd crowd = new Crowd(seed);
            if (versioned) {
                crowd.keepVersions();
            }
            for (int key = 0; key < (versioned || chunked ? 3 : 9); key++) {
                crowd.apart.world.network().networkFaults.maxDelayMillis =
                        List.of(0.1, 1.0, 10.0).get(key % 3);
                crowd.apart.loop.after(
                        Duration.ofMillis(key + seed % 10), stall(crowd.apart.nodes.get(key / 2 % 3), key % 2 * 200));
                crowd.apart.await(crowd.begin("key" + key, chunked ? CHUNKED : INLINE, 1 + key, beside));
                // A node that stalls in the middle of any other write can come back after the owners have forgotten it.
                if (key % 2 == 1) {
                    crowd.failedBeside.removeIf(IndeterminateException.class::isInstance);
                }
            }

            assertThat(crowd.failedPuts).as("seed %d", seed).isEmpty();
            assertThat(crowd.failedBeside).as("seed %d", seed).isEmpty();
        });
    }

    /** A busy machine does this to a healthy node. */
    private static Runnable stall(WholeNode node, int millis) {
        return () -> node.life().pause(Duration.ofMillis(millis));
    }

    @Test
    void mostPutsShareTheirAccept() {
        Crowd crowd = new Crowd(1);

        crowd.apart.await(crowd.begin("key", INLINE, 20, Beside.NOTHING));

        assertThat(crowd.written).hasSize(20 * WRITERS);
        assertThat(crowd.requests(MessageKind.FORWARD)).isGreaterThan(5 * WRITERS);
        assertThat(crowd.requests(MessageKind.ACCEPT)).isLessThan(10 * WRITERS);
    }

    @Test
    void aWriterThatIsAloneAgainIsNotForwarded() {
        Crowd crowd = new Crowd(1);
        crowd.apart.await(crowd.begin("key", INLINE, 3, Beside.NOTHING));
        crowd.apart.nodes.forEach(node -> crowd.apart.put(node, "key", "soon after"));
        int forwarded = crowd.requests(MessageKind.FORWARD);

        crowd.apart.nodes.forEach(node -> crowd.apart.put(node, "key", "alone"));

        assertThat(crowd.requests(MessageKind.FORWARD)).isPositive().isEqualTo(forwarded);
    }

    /** The deletes begin while the third owner may still lack the put. */
    @Test
    void exactlyOneOfManyDeletesFindsTheFile() {
        Crowd crowd = new Crowd(1);
        crowd.apart.world.network().networkFaults.maxDelayMillis = 10;

        for (int file = 0; file < 40; file++) {
            String key = "key" + file;
            List<Boolean> found = new ArrayList<>();
            List<Integer> callers = IntStream.range(0, 2 + file % 5).boxed().toList();
            crowd.apart.await(crowd.files(file)
                    .putAsync(key, crowd.content(INLINE))
                    .thenCompose(put -> Futures.all(
                            callers,
                            caller -> crowd.files(caller).deleteAsync(key).thenApply(found::add))));

            assertThat(found).as(key).containsOnlyOnce(true);
        }
    }

    @Test
    void aDeleteThroughAnOwnerAsksNoOtherNodeForAPromise() {
        Crowd crowd = new Crowd(1);
        crowd.apart.put(crowd.apart.nodes.get(0), "key", "content");
        int prepares = crowd.requests(MessageKind.PREPARE);

        assertThat(crowd.apart.await(crowd.files(1).deleteAsync("key"))).isTrue();
        assertThat(crowd.apart.await(crowd.files(2).deleteAsync("key"))).isFalse();
        assertThat(crowd.apart.await(crowd.files(2).deleteAsync("never there"))).isFalse();

        assertThat(crowd.requests(MessageKind.PREPARE)).isEqualTo(prepares);
    }

    /** The node of the delete has missed the put. */
    @ParameterizedTest
    @CsvSource({"false", "true"})
    void aDeleteThroughAnOwnerThatIsBehindFindsTheFileAndKeepsItsToken(boolean versioned) {
        Crowd crowd = new Crowd(1);
        if (versioned) {
            crowd.keepVersions();
        }
        FaultyNetwork network = crowd.apart.world.network();
        PutOptions fenced = PutOptions.defaults().withFencingToken(7);
        crowd.apart.await(crowd.files(2).findAsync("key"));
        network.cut(crowd.apart.nodes.get(0).id(), crowd.apart.nodes.get(2).id());
        CompletableFuture<FileInfo> put = crowd.files(0).putAsync("key", crowd.content(INLINE), fenced);

        CompletableFuture<Boolean> delete =
                put.thenCompose(done -> crowd.files(2).deleteAsync("key"));

        assertThat(crowd.apart.await(delete)).isTrue();
        network.heal();
        CompletableFuture<FileInfo> stale = crowd.files(1).putAsync("key", new byte[1], fenced.withFencingToken(6));
        crowd.apart.until(stale::isDone);
        assertThatThrownBy(stale::join).hasCauseInstanceOf(PreconditionFailedException.class);
        if (versioned) {
            assertThat(crowd.versions(crowd.apart.nodes.get(1), "key"))
                    .hasSize(2)
                    .contains(put.join().version());
        }
    }

    @Test
    void onlyTheLastVersionKeepsItsChunk() {
        Crowd crowd = new Crowd(1);

        crowd.apart.await(crowd.begin("key", CHUNKED, 3, Beside.NOTHING));
        crowd.apart.pass(Duration.ofSeconds(20));

        for (WholeNode node : crowd.apart.nodes) {
            List<Reference> references = node.onDisk(tables -> tables.referencesAfter(null, 1000));
            assertThat(references)
                    .filteredOn(each -> each.state() != Reference.State.DROPPED)
                    .hasSize(1);
            assertThat(crowd.apart.read(node, "key")).hasSize(CHUNKED);
        }
    }

    @Test
    void eachForwardedPutMakesOneVersionAlthoughTheOwnerDies() {
        Crowd crowd = new Crowd(1);
        crowd.keepVersions();
        List<WholeNode> dead = new ArrayList<>();
        crowd.onForward = owner -> {
            if (crowd.written.size() > WRITERS && dead.isEmpty()) {
                dead.add(crowd.node(owner));
                crowd.apart.loop.after(Duration.ofMillis(3), dead.get(0)::crash);
            }
        };

        crowd.begin("key", INLINE, 4, Beside.NOTHING);
        crowd.apart.pass(Duration.ofSeconds(40));

        WholeNode alive = crowd.apart.nodes.get((crowd.apart.nodes.indexOf(dead.get(0)) + 1) % 3);
        assertThat(crowd.written).hasSizeGreaterThanOrEqualTo(4 * (WRITERS * 2 / 3));
        assertThat(crowd.versions(alive, "key")).doesNotHaveDuplicates().containsAll(crowd.written);
    }

    @Test
    void aForwardedPutWithoutAnswerStaysInDoubtAndKeepsItsChunks() {
        assertThat(fateWithoutAnswer(false)).isEqualTo("IndeterminateException, kept");
        assertThat(fateWithoutAnswer(true)).isEqualTo("IndeterminateException, kept");
        assertThat(Patch.named("FORWARDED_RETRY_UNAVAILABLE").plant().call(() -> fateWithoutAnswer(true)))
                .isEqualTo("IndeterminateException, released");
    }

    /** The owner commits the put. Its sender is cut off before the answer, and another write has the turn of the key there. */
    private static String fateWithoutAnswer(boolean isRetry) {
        Crowd crowd = new Crowd(1);
        crowd.keepVersions();
        FaultyNetwork network = crowd.apart.world.network();
        List<WholeNode> others = new ArrayList<>(crowd.apart.nodes);
        crowd.onForward = owner -> others.remove(crowd.node(owner));
        crowd.apart.loop.runUntil(crowd.begin("key", INLINE, 2, Beside.NOTHING)::isDone, Duration.ofSeconds(10));
        NodeId sender = others.get(0).id();
        network.watcher = (to, kind, isAnswer, message) -> {
            if (isAnswer && kind == MessageKind.STILL_WAITING.code()) {
                for (NodeId other : List.of(to, others.get(1).id())) {
                    network.cut(sender, other);
                    network.cut(other, sender);
                }
            }
        };
        Bucket files = ClustersApart.files(others.get(0));
        long now = crowd.written.get(0).notBeforeMillis().orElseThrow();
        PutOptions brief = PutOptions.defaults().withTimeout(Duration.ofSeconds(6));
        byte[] content = crowd.content(CHUNKED);

        CompletableFuture<FileInfo> put =
                files.putAsync("key", content, isRetry ? brief.retryOf(VersionId.notBefore(now, 1)) : brief);
        crowd.apart.pass(Duration.ofMillis(1500));
        CompletableFuture<FileInfo> other = files.putAsync(
                "key", new byte[1], brief.withTimeout(Duration.ofSeconds(10)).retryOf(VersionId.notBefore(now, 2)));
        crowd.apart.until(() -> put.isDone() && other.isDone());
        network.watcher = (to, kind, isAnswer, message) -> {};
        network.heal();
        crowd.apart.pass(Duration.ofMinutes(2));

        FileInfo current = crowd.apart.await(crowd.files(0).findAsync("key")).orElseThrow();
        assertThat(current.sizeBytes()).isEqualTo(CHUNKED);
        List<Reference> references = others.get(1).onDisk(tables -> tables.referencesAfter(null, 1000));
        boolean released = references.stream().anyMatch(each -> each.state() == Reference.State.DROPPED);
        String outcome = put.handle((done, failure) -> Objects.requireNonNull(CompletionFailures.unwrap(failure))
                        .getClass()
                        .getSimpleName())
                .join();
        return outcome + (released || references.isEmpty() ? ", released" : ", kept");
    }

    @Test
    void aForwardedPutThatItsCallerHasGivenUpUndoesNothing() {
        assertThat(contentAfterAPutThatWasGivenUp()).isEqualTo("later");
        assertThat(Patch.named("FORWARD_WITHOUT_PATIENCE").plant().call(OneKeyTest::contentAfterAPutThatWasGivenUp))
                .isEqualTo("given up");
    }

    /** The owner pauses with the forwarded put in its socket, and the caller writes on through the third node. */
    private static String contentAfterAPutThatWasGivenUp() {
        Crowd crowd = new Crowd(1);
        List<WholeNode> others = new ArrayList<>(crowd.apart.nodes);
        crowd.onForward = owner -> others.remove(crowd.node(owner));
        crowd.apart.loop.runUntil(crowd.begin("key", INLINE, 3, Beside.NOTHING)::isDone, Duration.ofSeconds(10));
        crowd.onForward = owner -> crowd.node(owner).life().pause(Duration.ofSeconds(3));
        AtomicBoolean hasLeft = new AtomicBoolean();
        Patience caller = hasLeft::get;

        CompletableFuture<FileInfo> first =
                caller.bind(others.get(0).cluster()).bucket(World.BUCKET).putAsync("key", "given up".getBytes(UTF_8));
        crowd.apart.pass(Duration.ofMillis(1500));
        assertThat(first).isNotDone();
        hasLeft.set(true);
        crowd.apart.put(others.get(1), "key", "later");
        crowd.apart.pass(Duration.ofSeconds(10));

        return crowd.apart.read(others.get(1), "key");
    }
}
