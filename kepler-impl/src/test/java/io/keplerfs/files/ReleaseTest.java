package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.DAY;
import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.chunks;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks when references are released and renewed. Runs whole nodes under virtual time, with days of ten minutes. */
@Tag("long")
class ReleaseTest {
    private static final RegisterKey FILE =
            BucketRecord.UNRECORDED.withShards(BucketRecord.SPREAD_SHARDS).registerOf(VirtualCluster.BUCKET, "a");
    private static final ChunkId CHUNK = chunks(content(1)).get(0);
    private static final PutOptions FAST = PutOptions.defaults().withDurability(Durability.FAST);

    private static void lose(VirtualCluster cluster, MessageKind... lost) {
        cluster.network.courier(
                (from, to, kind) -> List.of(lost).contains(kind) && !from.equals(to) ? Courier.LOST : 0);
    }

    private static void heal(VirtualCluster cluster) {
        cluster.network.courier((from, to, kind) -> 0);
    }

    private static void write(VirtualCluster cluster, int node, Consumer<Store.Transaction> change) {
        cluster.await(cluster.node(node).store().write(tables -> {
            change.accept(tables);
            return true;
        }));
    }

    private static VirtualCluster withFile() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(1, "a", content(1));
        cluster.pass(HOUR.plusSeconds(1));
        return cluster;
    }

    /** Removes the file behind the back of its owners, so that none queues a task. */
    private static RegisterValue vanish(VirtualCluster cluster) {
        RegisterRow row = cluster.look(1, tables -> tables.register(FILE));
        for (int node = 1; node <= 3; node++) {
            write(cluster, node, tables -> tables.removeRegister(FILE));
        }
        return RegisterValue.decode(row.value());
    }

    private static void age(VirtualCluster cluster, int days) {
        cluster.nodes.forEach(node -> node.process.age(DAY.multipliedBy(days)));
        cluster.pass(HOUR);
    }

    @Test
    void theWalkRenewsTheReferencesOfACurrentVersion() {
        VirtualCluster cluster = withFile();
        long before = cluster.references(2, CHUNK).get(0).sinceMillis();

        age(cluster, 8);

        assertThat(cluster.references(2, CHUNK).get(0).sinceMillis()).isGreaterThan(before);
    }

    /** A confirmation would later count as the proof that the version was committed. */
    @Test
    void theWalkRenewsNothingThatItCannotProveCurrent() {
        VirtualCluster cluster = withFile();
        List<Reference> before = cluster.references(2, CHUNK);
        lose(cluster, MessageKind.QUERY);

        age(cluster, 8);

        assertThat(cluster.references(2, CHUNK)).isEqualTo(before);
    }

    @Test
    void aReferenceThatTwoWalksHaveMissedIsReleased() {
        VirtualCluster cluster = withFile();
        vanish(cluster);

        age(cluster, 8);
        assertThat(cluster.references(2, CHUNK)).anyMatch(Reference::isLive);
        age(cluster, 7);

        assertThat(cluster.references(2, CHUNK)).noneMatch(Reference::isLive);
    }

    @Test
    void aFileKeepsItsChunksWhileNoWalkRuns() {
        VirtualCluster cluster = withFile();
        cluster.nodes.forEach(node -> node.audit.pause());

        age(cluster, 15);

        assertThat(cluster.references(2, CHUNK)).anyMatch(Reference::isLive);
    }

    @Test
    void aTaskOfAnEarlierReleaseIsDone() {
        VirtualCluster cluster = withFile();
        RegisterValue old = vanish(cluster);
        byte[] id = new WireWriter()
                .register(FILE)
                .version(Manifest.of(old).upload())
                .version(old.id())
                .toBytes();
        ReplicationQueue queue = cluster.node(1).parts.queue();

        queue.add(List.of(queue.ownTask("replaced", id, "version replaced")));
        cluster.pass(Duration.ofSeconds(1));

        assertThat(cluster.references(2, CHUNK)).noneMatch(Reference::isLive);
    }

    @Test
    void aCommitInDoubtThatAppearsKeepsItsChunks() {
        VirtualCluster cluster = new VirtualCluster(3);
        lose(cluster, MessageKind.ACCEPT, MessageKind.PREPARE);
        assertThat(cluster.failureOf(cluster.putLater(1, "a", content(1)))).isInstanceOf(IndeterminateException.class);

        heal(cluster);
        cluster.pass(HOUR);

        assertThat(cluster.references(2, CHUNK)).extracting(Reference::state).containsExactly(Reference.State.REF);
    }

    @Test
    void aCommitInDoubtThatNeverAppearsIsReleasedSoon() {
        VirtualCluster cluster = new VirtualCluster(3);
        lose(cluster, MessageKind.ACCEPT, MessageKind.PREPARE);
        cluster.failureOf(cluster.putLater(1, "a", content(1)));
        vanish(cluster);

        heal(cluster);
        cluster.pass(HOUR);

        assertThat(cluster.references(2, CHUNK)).noneMatch(Reference::isLive);
    }

    @Test
    void theLoserOfAConflictIsKeptWhileItsOnlyCopyIsAway() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(2, "other", new byte[1]);
        cluster.node(1).parts.queue().pauseCopies();
        NodeId second = cluster.node(2).id();
        cluster.network.courier((from, to, kind) -> from.equals(second) != to.equals(second) ? Courier.LOST : 0);
        FileInfo loser = cluster.await(cluster.putLater(1, "a", content(1), FAST));
        cluster.pass(Duration.ofSeconds(5));
        cluster.node(1).crash();
        cluster.await(cluster.putLater(2, "a", content(2), FAST));
        cluster.pass(Duration.ofSeconds(5));

        heal(cluster);
        cluster.pass(HOUR);
        assertThat(cluster.get(3, "a")).isEqualTo(content(2));
        cluster.node(1).restart();
        cluster.pass(DAY.multipliedBy(2));

        FileSnapshot kept = cluster.await(
                cluster.node(3).bucket().conflicts().snapshotAsync("a", loser.version(), GetOptions.defaults()));
        assertThat(cluster.await(kept.readAsync(0, content(1).length))).isEqualTo(content(1));
    }

    @Test
    void manyDroppedReferencesAreForgottenInOneGo() {
        VirtualCluster cluster = new VirtualCluster(1);
        write(
                cluster,
                1,
                tables -> IntStream.range(0, 5_000)
                        .forEach(i -> tables.copyReference(new Reference(
                                CHUNK, new Pin(VersionId.notBefore(i, i), "", ""), Reference.State.DROPPED, 0))));

        cluster.node(1).process.age(DAY.multipliedBy(3));
        cluster.pass(VirtualCluster.AGES.checkEvery().plusSeconds(1));

        assertThat(cluster.references(1, CHUNK)).isEmpty();
    }
}
