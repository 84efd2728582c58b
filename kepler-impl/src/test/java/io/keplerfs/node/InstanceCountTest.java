package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.NodeAdmin;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Services that grow and shrink, on real disks and sockets. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class InstanceCountTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final byte[] CONTENT = "content".repeat(20_000).getBytes(UTF_8);

    private final List<KeplerNode> nodes = new ArrayList<>();

    @TempDir
    Path root;

    @AfterEach
    void close() {
        nodes.forEach(KeplerNode::close);
    }

    private KeplerNode start(String label, UnaryOperator<KeplerOptions.Builder> change) throws Exception {
        KeplerOptions.Builder options =
                KeplerOptions.local(label, root.resolve(label)).gossipPort(0).httpPort(KeplerOptions.NO_HTTP);
        nodes.stream()
                .findFirst()
                .ifPresent(first -> options.seeds("127.0.0.1:" + first.address().gossipPort()));
        KeplerNode node = KeplerNode.start(change.apply(options).build());
        nodes.add(node);
        assertThat(node.awaitReady(PATIENCE)).as(() -> node.health().reason()).isTrue();
        await().atMost(PATIENCE)
                .until(() -> NodeAdmin.of(node).rolloutObstacle().isEmpty());
        return node;
    }

    private KeplerNode start(String label) throws Exception {
        return start(label, options -> options);
    }

    @Test
    void eitherOfTwoInstancesMayLeave() throws Exception {
        KeplerNode first = start("a");
        first.cluster().createBucket("files").put("old", CONTENT);
        KeplerNode second = start("b");

        first.drain(left -> {});
        first.close();

        Bucket files = second.cluster().bucket("files");
        files.put("new", files.get("old"));
        assertThat(files.get("new")).isEqualTo(CONTENT);
        assertThatThrownBy(() -> second.drain(left -> {})).hasMessageContaining("the only node");
    }

    @Test
    void aMinimumThatTheOperatorHasSetStillHolds() throws Exception {
        start("a", options -> options.minimumOwners(2));
        KeplerNode second = start("b", options -> options.minimumOwners(2));

        assertThatThrownBy(() -> second.drain(left -> {})).isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void oneCallTakesThreeInstancesToOneButNotWhileOneIsAway() throws Exception {
        KeplerNode first = start("a");
        start("b").cluster().createBucket("files").put("old", CONTENT);
        start("c").close();
        ClusterViews views = ClusterAdmin.of(first.cluster()).views();
        await().atMost(PATIENCE).until(() -> first.health().reason().contains("no answer from c"));
        assertThatThrownBy(() -> views.shrinkTo(List.of(first.id()))).hasMessageContaining("node c is unreachable");
        assertThatThrownBy(() -> views.shrinkTo(List.of())).hasMessageContaining("at least one");
        start("c");
        assertThat(first.awaitRedundant(3, PATIENCE)).isTrue();

        views.shrinkTo(List.of(first.id()));
        nodes.subList(1, nodes.size()).forEach(KeplerNode::close);

        Bucket files = first.cluster().bucket("files");
        files.put("new", files.get("old"));
        assertThat(files.get("new")).isEqualTo(CONTENT);
    }

    @Test
    void anInstanceWithoutDataLeavesNoTrace() throws Exception {
        KeplerNode owner = start("a");
        KeplerNode visitor = start("web", options -> options.ownsData(false));
        start("web", options -> options.ownsData(false)).close();
        visitor.cluster().createBucket("files").put("file", CONTENT);

        visitor.drain(left -> {});
        visitor.close();

        assertThat(owner.cluster().bucket("files").get("file")).isEqualTo(CONTENT);
        assertThat(owner.cluster().status().epoch()).isEqualTo(1);
        assertThat(root.resolve("web")).doesNotExist();
        await().atMost(PATIENCE).until(() -> owner.cluster().members().size() == 1);
    }
}
