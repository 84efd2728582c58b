package io.keplerfs.node.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.backend.swim.SimSeeds;
import io.keplerfs.base.net.SeedHistory;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.jdbc.SimSeedDatabase;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.sim.SimStore;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Starts empty nodes beside a database in virtual time. Each expects only itself, so only the database can keep it from founding. */
class ClusterMemoryTest {
    private static final KeplerOptions OPTIONS =
            KeplerOptions.builder().expectedNodes(1).build();

    private final SimLoop loop = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(loop, SimNetwork.Weather.FINE);
    private final SimSeedDatabase database = new SimSeedDatabase(loop::nowNanos);
    private final Map<String, Node> running = new HashMap<>();
    private int starts;

    private final class Node {
        final NodeId id = new NodeId(new UUID(0, ++starts));
        final String address = "host:" + starts;
        final MemberInfo info =
                new MemberInfo(id, "n" + starts, "", 1, new NodeAddress("host", 0, starts, 1), 1, MemberState.ALIVE);
        final SimProcess process = new SimProcess(loop, 0);
        final SimStore store = new SimStore(loop, id, 1_000_000, Set.of(), row -> {});
        final Views views = new Views(process, network.attach(id, process), store, Release.THIS, true);
        final SimSeeds seeds;
        final ClusterMemory memory;
        final ClusterFounding founding;
        String secret = "production";
        List<Membership.Seed> known = List.of();

        Node(SimSeedDatabase table) {
            seeds = new SimSeeds(table.provider("shop", OPTIONS, address));
            memory = new ClusterMemory(process, store, views, seeds.history(), false, Optional.empty());
            seeds.history().follow(memory);
            var rules = new ClusterFounding.Rules(
                    List.of("the seed provider"), () -> known, 1, Optional.empty(), Optional.of(memory));
            founding = new ClusterFounding(process, store, views, ViewMember.of(info), 3, rules, () -> {}, nodes -> {});
            running.put(address, this);
            process.execute(founding::start);
            process.execute(memory::start);
            process.execute(this::tick);
        }

        private void tick() {
            seeds.tick(views.clusterId().isEmpty(), loop.nowNanos());
            known = seeds.addresses().stream().map(this::greet).toList();
            process.schedule(Duration.ofMillis(500), this::tick);
        }

        private Membership.Seed greet(String seed) {
            Node other = running.get(seed);
            if (other == null || !other.secret.equals(secret)) {
                return new Membership.Seed(seed, Optional.empty(), other != null);
            } else if (!other.id.equals(id)) {
                founding.met(other.info, other.founding.card());
            }
            return new Membership.Seed(seed, Optional.of(other.id), false);
        }

        Node stores(String bucket) {
            var unused = store.write(tables -> {
                tables.putRegister(new RegisterRow(
                        new RegisterKey(bucket, 0, "key"), Ballot.ZERO, Ballot.ZERO, new byte[1], new byte[0]));
                return true;
            });
            pass(2);
            return this;
        }

        UUID cluster() {
            return views.clusterId().orElseThrow();
        }

        void kill() {
            process.kill();
            running.remove(address);
        }

        void stop() {
            seeds.close();
            kill();
        }
    }

    private void pass(int seconds) {
        loop.runUntil(() -> false, Duration.ofSeconds(seconds));
    }

    private Node start() {
        Node node = new Node(database);
        pass(4);
        return node;
    }

    @Test
    void aNodeJoinsAMemberWhoseRowIsOutdated() {
        Node old = start();
        database.changePassword();
        pass(180);

        assertThat(start().cluster()).isEqualTo(old.cluster());
    }

    @Test
    void aNodeJoinsWhileTheDatabaseIsReadOnly() {
        Node old = start();
        database.setReadOnly(true);

        assertThat(start().cluster()).isEqualTo(old.cluster());
    }

    @Test
    void neitherAnOutdatedRowNorAClusterWithoutFilesDelaysAFounding() {
        start().stores("$buckets").stores("kepler-system").kill();
        Node next = start();
        assertThat(next.founding.progress()).contains("may have the data");
        next.stop();
        pass(121);

        assertThat(start().views.clusterId()).isPresent();
    }

    @Test
    void anEmptyNodeWaitsUntilTheClusterIsForgotten() {
        Node old = start().stores("files");
        old.kill();
        Node empty = start();
        pass(300);
        assertThat(empty.founding.card().founder()).isEmpty();
        assertThat(empty.founding.progress())
                .contains(old.cluster().toString(), "their data directories", "another name", "DELETE FROM");

        database.forgetClusters("shop");
        pass(35);

        assertThat(empty.cluster()).isNotEqualTo(old.cluster());
    }

    @Test
    void aClusterNamesAnotherOneUntilItIsForgotten() throws IOException {
        Node next = start().stores("files");
        UUID other = new UUID(1, 1);
        remember(other);
        pass(60);
        assertThat(next.memory.warning()).contains("remembers the cluster " + other + ",");

        database.forgetClusters("shop");
        pass(31);

        assertThat(next.memory.warning()).isEmpty();
        assertThat(database.clusters("shop")).containsExactly(next.cluster());
    }

    @Test
    void theWarningCountsManyFormerClusters() throws IOException {
        Node node = start();
        for (int i = 0; i < 5; i++) {
            remember(new UUID(1, i));
        }
        pass(60);

        assertThat(node.memory.warning()).contains(" and 2 more,");
    }

    private void remember(UUID cluster) throws IOException {
        database.provider("shop", OPTIONS, "elsewhere:1").rememberCluster(cluster);
    }

    @Test
    void aNodeWithAChangedSecretLearnsTheWayBackFirst() {
        start().stores("files");
        Node next = new Node(database);
        next.secret = "changed";
        pass(4);

        assertThat(next.memory.veto().orElseThrow())
                .containsSubsequence("in this environment", "secret", "DELETE FROM");
    }

    @Test
    void theRowIsWrittenAfterAnOutageAndAtAStop() {
        Node node = start();
        database.setDown(true);
        node.stores("files");
        database.setDown(false);
        pass(2);
        assertThat(database.clusters("shop")).containsExactly(node.cluster());

        database.empty();
        node.stop();

        assertThat(database.clusters("shop")).containsExactly(node.cluster());
    }

    @Test
    void aCloneOfTheDatabaseGetsNoAdviceToShareTheSecret() {
        start().stores("files");
        Node staging = new Node(database.copy());
        staging.secret = "staging";
        pass(4);

        assertThat(staging.founding.progress())
                .contains("refused by", "never share")
                .doesNotContain("the same");
    }

    @Test
    void aRegistryWithoutHistoryGivesSeeds() throws IOException {
        SeedProvider inner = database.provider("shop", OPTIONS, "host:1");
        SeedProvider wrapper = () -> List.copyOf(inner.seeds());

        assertThat(new SeedHistory(wrapper).ask()).containsExactly("host:1");
    }
}
