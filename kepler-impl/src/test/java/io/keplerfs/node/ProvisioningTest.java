package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.access.StoredKey;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.User;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.follow.feed.SystemBucket;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class ProvisioningTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String SECRET = "the-secret-of-the-key";

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        nodes.forEach(KeplerNode::close);
    }

    private KeplerOptions.Builder node(int number) {
        return KeplerOptions.inMemory("n" + number, network)
                .gossipPort(4000 + number)
                .transferPort(5000 + number);
    }

    private KeplerNode start(KeplerOptions.Builder options) throws IOException {
        KeplerNode node = KeplerNode.start(options.build());
        nodes.add(node);
        return node;
    }

    private static List<String> secrets(KeplerNode node) {
        return ((EmbeddedCluster) node.cluster())
                .storedKeys(PATIENCE).join().stream().map(StoredKey::secret).toList();
    }

    @Test
    void aPutRightAfterTheStartWaitsForItsBucket() throws Exception {
        List<String> buckets = List.of("one", "two", "three", "four", "five", "last");
        KeplerNode node = start(node(1).buckets(buckets));

        assertThat(node.cluster().bucket("last").put("file", new byte[1]).sizeBytes())
                .isOne();
    }

    @Test
    void threeNodesThatStartAtOnceCreateEverythingOnce() throws Exception {
        for (int number = 1; number <= 3; number++) {
            start(node(number)
                    .seeds("127.0.0.1:4001", "127.0.0.1:4002", "127.0.0.1:4003")
                    .buckets(List.of("docs", "photos"))
                    .initialKey("app", SECRET));
        }

        for (KeplerNode node : nodes) {
            assertThat(node.awaitReady(PATIENCE)).isTrue();
            assertThat(node.cluster().buckets()).map(BucketInfo::name).containsExactly("docs", "photos");
            assertThat(secrets(node)).containsExactly(SECRET);
        }
        AccessKey key = ClusterAdmin.of(nodes.get(0).cluster()).accessKeys().get("app");
        assertThat(Right.values())
                .filteredOn(right -> key.rights().allows(right, "any"))
                .containsExactly(Right.READ, Right.WRITE, Right.BUCKETS);
    }

    @Test
    void aKeyThatExistsStaysAsItIs() throws Exception {
        KeplerNode first = start(node(1).initialKey("app", SECRET));
        assertThat(first.awaitReady(PATIENCE)).isTrue();
        AccessKeys keys = ClusterAdmin.of(first.cluster()).accessKeys();
        AccessKey changed = keys.change("app", AccessKeyOptions.unchanged().withDisabled(true));

        KeplerNode second = start(node(2).seeds("127.0.0.1:4001").initialKey("app", "another-" + SECRET));

        assertThat(second.awaitReady(PATIENCE)).isTrue();
        assertThat(keys.list()).containsExactly(changed);
        assertThat(secrets(second)).containsExactly(SECRET);
    }

    @Test
    void aNodeWithAnotherSecretIsNotReadyWhileTheOldOneIsValid() throws Exception {
        KeplerNode first = start(node(1).initialKey("app", SECRET));
        assertThat(first.awaitReady(PATIENCE)).isTrue();

        KeplerNode second = start(node(2).seeds("127.0.0.1:4001").initialKey("app", "another-" + SECRET));

        await().atMost(PATIENCE)
                .until(() -> second.health().ready() || second.health().reason().contains("another secret"));
        assertThat(second.health().ready()).isFalse();
        assertThat(second.health().reason())
                .contains("kepler access remove app", "remove INITIAL_KEY_ID")
                .doesNotContain(SECRET);
        assertThat(NodeAdmin.find(second).orElseThrow().rolloutObstacle()).isPresent();

        AccessKeys keys = ClusterAdmin.of(first.cluster()).accessKeys();
        keys.remove("app");
        keys.importKey("app", "another-" + SECRET, AccessKeyOptions.unchanged());
        assertThat(second.awaitReady(PATIENCE)).isTrue();
    }

    @Test
    void aRemovedKeyDoesNotReturn() throws Exception {
        KeplerNode first = start(node(1).initialKey("app", SECRET));
        assertThat(first.awaitReady(PATIENCE)).isTrue();
        AccessKeys keys = ClusterAdmin.of(first.cluster()).accessKeys();
        keys.remove("app");

        KeplerNode second = start(node(2).seeds("127.0.0.1:4001").initialKey("app", SECRET));

        assertThat(second.awaitReady(PATIENCE)).isTrue();
        assertThat(keys.list()).isEmpty();
        keys.importKey("app", "another-" + SECRET, AccessKeyOptions.unchanged());
        assertThat(secrets(second)).containsExactly("another-" + SECRET);
    }

    @Test
    void aKeyOfWhichOnlyTheMarkIsLeftDoesNotReturn() throws Exception {
        KeplerNode first = start(node(1));
        SystemBucket.create(((EmbeddedCluster) first.cluster()).forGateway())
                .put(ReservedNotes.KEY_MARKS + "app", new byte[0]);

        KeplerNode second = start(node(2).seeds("127.0.0.1:4001").initialKey("app", SECRET));

        assertThat(second.awaitReady(PATIENCE)).isTrue();
        assertThat(secrets(second)).isEmpty();
    }

    @Test
    void aNodeIsNotReadyWhileItsKeyCannotBeCreated() throws Exception {
        KeplerNode first = start(node(1));
        AccessKeys keys = ClusterAdmin.of(first.cluster()).accessKeys();
        keys.importKey("other", SECRET, AccessKeyOptions.unchanged().withUser(User.of("app")));

        KeplerNode second = start(node(2).seeds("127.0.0.1:4001").initialKey("app", SECRET));

        await().atMost(PATIENCE)
                .until(() -> second.health().reason().contains("access key app (the user of key other has this id"));
        assertThat(second.health().ready()).isFalse();

        keys.remove("other");
        assertThat(second.awaitReady(PATIENCE)).isTrue();
        assertThat(keys.list()).map(AccessKey::id).containsExactly("app");
    }
}
