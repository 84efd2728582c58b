package io.keplerfs.sim.pool;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.BucketSettings;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@link Pool} on three real nodes. Callers reach two of them through the remote client, and the third directly. They share
 * their files and their model, which allows a remote caller nothing that it does not allow an embedded one.
 */
@Tag("long")
class PoolOverHttpTest {
    private static final int MEETINGS = 60;
    private static final Duration TICK = Duration.ofMillis(100);
    private static final String REMOTE = "remote";

    /** Only a node expires files. */
    private static final List<Kind> KINDS =
            Kind.CHANGES.stream().filter(kind -> kind != Kind.EXPIRY).toList();

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();
    private final List<Store> stores = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(KeplerNode::close);
    }

    @Test
    void remoteAndEmbeddedCallersKeepTheSameLaws(@TempDir Path directory) throws IOException, InterruptedException {
        start(options("a").dataDirectory(directory.resolve("a")).httpPort(0));
        start(options("b").dataDirectory(directory.resolve("b")).httpPort(0).seeds("127.0.0.1:4000"));
        start(options("c").seeds("127.0.0.1:4000"));
        Set<Kind> doneRemotely = new HashSet<>();

        try (KeplerCluster first = connect(0);
                KeplerCluster second = connect(1)) {
            Seeds.each(
                    Seeds.count(4),
                    seed -> run(seed, first, second).pairs.stream()
                            .flatMap(pair -> pair.calls(call -> call.outcome == Call.Outcome.DONE))
                            .filter(call -> call.through.name().startsWith(REMOTE))
                            .forEach(call -> doneRemotely.add(call.kind)));
        }

        if (Seeds.areFixed()) {
            assertThat(doneRemotely).containsAll(KINDS);
        }
    }

    private Pool run(long seed, KeplerCluster first, KeplerCluster second) {
        World world = new World(seed);
        List<WholeNode> entrances = List.of(
                new RealNode(world, REMOTE + " a", first, stores.get(0)),
                new RealNode(world, REMOTE + " b", second, stores.get(1)),
                new RealNode(world, "embedded c", nodes.get(2).cluster(), stores.get(2)));
        Pool pool = new Pool(world, new WithoutFaults(seed, entrances));
        try (world.threads) {
            pool.begin();
            for (int meeting = 0; meeting < MEETINGS; meeting++) {
                pool.meet(world.anyOf(entrances));
                world.becomesTrue(pool::isIdle, Duration.ofSeconds(1));
            }
            world.require(pool::isIdle, Duration.ofMinutes(10), "a call is never answered");
            slowDownWhileIdle(pool);
            pool.check();
            pool.remove(true);
            world.pass(Duration.ZERO);
        }
        return pool;
    }

    /** The inspection waits in virtual time for events and deliveries, which need real time here. */
    private static void slowDownWhileIdle(Pool pool) {
        if (pool.isIdle()) {
            Uninterruptibles.sleepUninterruptibly(TICK);
        }
        pool.world.loop.after(TICK, () -> slowDownWhileIdle(pool));
    }

    private KeplerOptions.Builder options(String label) {
        Store store = network.newStore();
        stores.add(store);
        return KeplerOptions.inMemory(label, network)
                .store(() -> store)
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
    }

    private void start(KeplerOptions.Builder options) throws IOException, InterruptedException {
        KeplerNode node = KeplerNode.start(options.build());
        nodes.add(node);
        assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();
    }

    private KeplerCluster connect(int node) {
        return KeplerCluster.connect(nodes.get(node).httpUri().orElseThrow().toString());
    }

    /** One cluster that excuses nothing. Four seeds in a row have each mix of versions and encryption. */
    private record WithoutFaults(long seed, List<WholeNode> entrances) implements Surroundings {
        private boolean keepsVersions() {
            return seed % 2 == 1;
        }

        @Override
        public List<Kind> kinds() {
            return KINDS.stream()
                    .filter(kind -> keepsVersions() ? !kind.isFast() : kind != Kind.HOLD)
                    .toList();
        }

        /** A node holds a restless appender back in real time, in which the slow caller that should pass it would stand still. */
        @Override
        public boolean choice(String purpose) {
            return !purpose.equals("restless") && (!purpose.equals("wrapped watcher") || seed % 3 == 0);
        }

        /** Such a mover would stand still while a node waits for it in real time. */
        @Override
        public boolean allowsWrappedPaths() {
            return false;
        }

        @Override
        public int meetingsPerCrowd() {
            return MEETINGS / 2;
        }

        @Override
        public BucketSettings settings() {
            BucketSettings settings = seed % 4 < 2 ? BucketSettings.DEFAULTS : BucketSettings.DEFAULTS.withEncryption();
            return keepsVersions()
                    ? settings.withVersioning(BucketSettings.Versioning.ON).withHolds()
                    : settings;
        }

        @Override
        public List<String> sharedBuckets() {
            return List.of();
        }

        @Override
        public List<UUID> clusters() {
            return List.of(new UUID(0, 0));
        }

        @Override
        public List<WholeNode> nodesOf(UUID cluster) {
            return entrances;
        }

        @Override
        public boolean isOver() {
            return true;
        }

        @Override
        public boolean isForgotten(String bucket, String partOfKey) {
            return false;
        }

        @Override
        public boolean isUnreadable(String bucket, String partOfKey) {
            return false;
        }

        @Override
        public boolean isUnharmed(Predicate<String> keys, boolean lists) {
            return true;
        }

        @Override
        public boolean mayBeAway() {
            return false;
        }

        @Override
        public boolean isPending(WholeNode node, VersionId write) {
            return node.store().read(tables -> tables.pendingWrites((String) null)).join().stream()
                    .anyMatch(pending -> pending.id().equals(write));
        }

        @Override
        public boolean mustKeepVersion(String bucket, WholeNode through, long calledNanos) {
            return keepsVersions();
        }

        @Override
        public byte[] commonBytes() {
            return new byte[140_000];
        }

        @Override
        public void began(Kind kind, CompletableFuture<?> end) {}

        @Override
        public void acknowledged(WholeNode by) {}

        @Override
        public void checkDestroyed(String bucket, String key) {
            throw new AssertionError("no fault has destroyed " + key);
        }

        @Override
        public void erase(String bucket, String key) {
            checkDestroyed(bucket, key);
        }
    }
}
