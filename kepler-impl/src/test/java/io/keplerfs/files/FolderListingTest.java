package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Consistency;
import io.keplerfs.ListOptions;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lists the folders of a versioned bucket. Runs whole nodes under virtual time. */
@Tag("long")
class FolderListingTest {
    private static final int FOLDERS = 55;
    private static final byte[] SMALL = {1};
    private static final ListOptions TOP = ListOptions.prefix("").withDelimiter("/");

    @Test
    void aPageOfFoldersTakesTheSameRequestsWithAndWithoutVersions() {
        List<MessageKind> without = requestsOfPage(Versioning.OFF);

        assertThat(without).contains(MessageKind.LIST);
        assertThat(requestsOfPage(Versioning.ON)).containsExactlyInAnyOrderElementsOf(without);
    }

    private static List<MessageKind> requestsOfPage(Versioning versioning) {
        VirtualCluster cluster = new VirtualCluster(3);
        new VersionedBucket(cluster).set(versioning);
        for (int i = 0; i < FOLDERS; i++) {
            cluster.put(1, "user" + i + "/file", SMALL);
            if (i % 11 == 0) {
                cluster.delete(1, "user" + i + "/file");
            }
        }
        cluster.pass(Duration.ofSeconds(1));
        // The first listing may have to read the record of the bucket.
        folders(cluster, Consistency.QUORUM);
        Set<MessageKind> reads = Set.of(MessageKind.LIST, MessageKind.QUERY, MessageKind.PREPARE);
        List<MessageKind> requests = new ArrayList<>();
        cluster.network.courier((from, to, kind) -> {
            if (reads.contains(kind) && from.equals(cluster.node(1).id())) {
                requests.add(kind);
            }
            return 0;
        });

        assertThat(folders(cluster, Consistency.QUORUM)).hasSize(FOLDERS - 5).doesNotContain("user11/");
        return requests;
    }

    @Test
    void aFolderThatWasDeletedAtLevelOneStaysHiddenAfterTheUpgrade() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.pass(Duration.ofSeconds(1));
        for (VirtualCluster.Node node : cluster.nodes) {
            cluster.await(node.store().write(tables -> OldFormats.withFewShards(tables, VirtualCluster.BUCKET)));
        }
        cluster.nodes.forEach(VirtualCluster.Node::restart);
        cluster.pass(Duration.ofSeconds(5));
        new VersionedBucket(cluster).set(Versioning.ON);
        List.of("gone/1", "half/1", "half/2").forEach(key -> cluster.put(1, key, SMALL));
        List.of("gone/1", "half/1").forEach(key -> cluster.delete(1, key));
        cluster.pass(Duration.ofSeconds(1));
        for (int node = 1; node <= 3; node++) {
            assertThat(cluster.await(cluster.node(node).store().write(FolderListingTest::storeMarkersAsLevelOneDid)))
                    .isEqualTo(2);
        }

        for (Consistency consistency : Consistency.values()) {
            assertThat(folders(cluster, consistency)).containsExactly("half/");
        }
    }

    private static int storeMarkersAsLevelOneDid(Store.Transaction tables) {
        List<RegisterRow> markers = tables.registersAfter(null, 100).stream()
                .filter(RegisterRow::hidden)
                .toList();
        for (RegisterRow row : markers) {
            byte[] shown = RegisterValue.decode(row.value()).encode();
            tables.putRegister(
                    new RegisterRow(row.key(), row.promised(), row.accepted(), shown, row.memory(), row.listedBytes()));
        }
        return markers.size();
    }

    private static List<String> folders(VirtualCluster cluster, Consistency consistency) {
        return cluster.await(cluster.node(1).bucket().listPageAsync(TOP.withConsistency(consistency)))
                .commonPrefixes();
    }
}
