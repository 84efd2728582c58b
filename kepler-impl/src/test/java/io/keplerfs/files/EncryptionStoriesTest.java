package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketInfo;
import io.keplerfs.Conflicts;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Encrypted buckets during an upgrade and a partition. */
class EncryptionStoriesTest {
    private static final String SSE_S3 = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
            + "<SSEAlgorithm>&#xa; AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";

    private static VirtualCluster encrypting(int size, FormatLevel level) {
        VirtualCluster cluster = new VirtualCluster(size, level);
        for (int node = 1; node <= size; node++) {
            cluster.node(node).keys =
                    Optional.of(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
            cluster.node(node).crash();
            cluster.node(node).restart();
            cluster.pass(Duration.ofSeconds(1));
        }
        EmbeddedCluster files = cluster.node(1).cluster;
        BucketInfo seen = cluster.await(files.bucketInfoAsync(VirtualCluster.BUCKET));
        cluster.await(files.replaceSettingsAsync(seen, seen.settings().withNote(S3Notes.ENCRYPTION, SSE_S3)));
        return cluster;
    }

    @ParameterizedTest
    @EnumSource(FormatLevel.class)
    void nativeWritesAreEncryptedAtEachLevel(FormatLevel level) {
        VirtualCluster cluster = encrypting(1, level);

        assertThat(cluster.await(cluster.putLater(1, "a", new byte[5], PutOptions.defaults()))
                        .isEncrypted())
                .isTrue();
        assertThat(cluster.get(1, "a")).isEqualTo(new byte[5]);
    }

    @Test
    void theEndOfEncryptionCountsAtOnceAndAfterTenSecondsAlsoOnANodeThatWasCutOff() {
        VirtualCluster cluster = encrypting(3, FormatLevel.NEWEST);
        assertThat(encrypts(cluster, 2)).isTrue();
        assertThat(encrypts(cluster, 3)).isTrue();
        cluster.isolate(3);

        new VersionedBucket(cluster).change(settings -> settings.withoutEncryption());

        assertThat(encrypts(cluster, 2)).isFalse();
        cluster.pass(Duration.ofSeconds(10));
        cluster.network.heal();
        assertThat(encrypts(cluster, 3)).isFalse();
    }

    private static boolean encrypts(VirtualCluster cluster, int node) {
        return cluster.put(node, "from-" + node, new byte[5]).isEncrypted();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 3 * VirtualCluster.CHUNK + 1})
    void aNodeThatIsCutOffEncryptsAndItsConflictStaysReadable(int size) {
        VirtualCluster cluster = encrypting(3, FormatLevel.NEWEST);
        NodeId alone = cluster.node(1).id();
        cluster.network.courier(
                (from, to, kind) -> !from.equals(to) && (from.equals(alone) || to.equals(alone)) ? Courier.LOST : 0);
        cluster.await(
                cluster.putLater(1, "a", new byte[size], PutOptions.defaults().withDurability(Durability.FAST)));
        cluster.pass(Duration.ofSeconds(1));
        cluster.put(2, "a", new byte[] {1});
        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(Duration.ofHours(1));

        Conflicts conflicts = cluster.node(3).bucket().conflicts();
        FileInfo loser = cluster.await(conflicts.listPageAsync(ListOptions.prefix("")))
                .conflicts()
                .get(0)
                .loser();
        assertThat(loser.isEncrypted()).isTrue();
        FileSnapshot lost = cluster.await(conflicts.snapshotAsync("a", loser.version(), GetOptions.defaults()));
        assertThat(cluster.await(lost.readAsync(0, size))).isEqualTo(new byte[size]);
    }
}
