package io.keplerfs.sim.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Patience;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A request has run in the smaller cluster, and a proxy sends its copy to the larger one. */
@Tag("long")
@Tag("busy")
class CopiesInAMergeTest {
    private static final String KEY = "order";

    private final ClustersApart apart = new ClustersApart(1, List.of(3, 1));
    private final List<WholeNode> large = apart.clusters.get(0);
    private final WholeNode small = apart.clusters.get(1).get(0);

    private CompletableFuture<?> send(WholeNode node, VersionId id, Durability durability) {
        return send(node, World.BUCKET, id, durability);
    }

    private CompletableFuture<?> send(WholeNode node, String bucket, VersionId id, Durability durability) {
        Patience client = new Patience() {
            @Override
            public boolean isOver() {
                return false;
            }

            @Override
            public Optional<ClientRequest> request() {
                return Optional.of(new ClientRequest(Optional.of(id), false, OptionalLong.empty()));
            }
        };
        PutOptions options = PutOptions.defaults().withVersion(id).withDurability(durability);
        return client.bind(node.cluster()).bucket(bucket).putAsync(KEY, "first".getBytes(UTF_8), options);
    }

    private VersionId runAndReplace(Duration ahead) {
        apart.put(large.get(0), "other", "of the large cluster");
        VersionId id = VersionId.notBefore(small.clusterMillis() + ahead.toMillis(), 1);
        apart.await(send(small, id, Durability.QUORUM));
        for (int put = 0; put < 20; put++) {
            apart.put(small, KEY, "later");
        }
        return id;
    }

    /** The moved node stops before it has handed over anything. */
    private void mergeWithoutTheFile() {
        apart.loop.runUntil(
                () -> small.formerCluster().isPresent() && small.ownership() != null && !small.isAnnouncingMerge(),
                Duration.ofMinutes(10));
        small.crash();
        assertThat(apart.read(large.get(0), KEY)).isEqualTo(ClustersApart.MISSING);
    }

    private void assertIsUnknown(CompletableFuture<?> copy) {
        assertThat(apart.world.failureOf(copy)).containsInstanceOf(IndeterminateException.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"QUORUM", "FAST"})
    void theCopyDoesNotRunBeforeItsFileHasArrived(Durability durability) {
        VersionId id = runAndReplace(Duration.ZERO);
        apart.meet();
        mergeWithoutTheFile();

        large.forEach(node -> assertIsUnknown(send(node, id, durability)));

        small.start();
        apart.awaitOne(apart.nodes);
        assertThat(apart.read(small, KEY)).isEqualTo("later");
        assertThat(apart.conflicts(small)).isEmpty();
    }

    @Test
    void aNodeThatHasMissedTheMergeLearnsOfItFromTheOwners() {
        VersionId id = runAndReplace(Duration.ZERO);
        WholeNode absent = large.get(2);
        apart.meet();
        apart.world.network().cut(small.id(), absent.id());
        mergeWithoutTheFile();

        assertThat(absent.mergedMillis()).isZero();
        assertIsUnknown(send(absent, id, Durability.QUORUM));
    }

    @Test
    void aBucketThatHasYetToArriveIsNotCalledMissingToARequestFromBefore() {
        apart.put(large.get(0), "other", "of the large cluster");
        apart.await(small.cluster().createBucketAsync("brought", BucketSettings.DEFAULTS));
        VersionId id = VersionId.notBefore(small.clusterMillis(), 1);
        apart.await(send(small, "brought", id, Durability.QUORUM));
        WholeNode absent = large.get(2);
        apart.meet();
        apart.world.network().cut(small.id(), absent.id());
        mergeWithoutTheFile();
        assertThat(absent.mergedMillis()).isZero();

        for (WholeNode node : large) {
            Bucket bucket = node.cluster().bucket("brought");
            assertIsUnknown(send(node, "brought", id, Durability.QUORUM));
            assertIsUnknown(send(node, "brought", id, Durability.FAST));
            assertIsUnknown(
                    bucket.putAsync(KEY, new byte[1], PutOptions.defaults().retryOf(id)));
            assertIsUnknown(bucket.deleteAsync(KEY, DeleteOptions.defaults().retryOf(id)));
            VersionId later = VersionId.notBefore(node.clusterMillis(), 2);
            apart.pass(Duration.ofSeconds(2));
            assertThat(apart.world.failureOf(send(node, "brought", later, Durability.QUORUM)))
                    .containsInstanceOf(NotFoundException.class);
        }

        apart.world.network().heal();
        small.start();
        apart.awaitOne(apart.nodes);
        assertThat(apart.await(absent.cluster().bucket("brought").headAsync(KEY, GetOptions.defaults()))
                        .version())
                .isEqualTo(id);
    }

    @Test
    void anOwnerThatJoinsAfterTheMergeLearnsOfIt() {
        apart.put(large.get(0), "other", "of the large cluster");
        apart.put(small, "brought", "of the small cluster");
        VersionId id = VersionId.notBefore(small.clusterMillis(), 1);
        apart.meet();
        apart.awaitOne(apart.nodes);
        WholeNode newcomer = apart.newNode(false);
        newcomer.start();
        apart.awaitOne(apart.nodes);

        shrinkTo(newcomer);

        assertIsUnknown(send(newcomer, id, Durability.QUORUM));
    }

    private void shrinkTo(WholeNode owner) {
        apart.await(owner.cluster().admin().views().drainAllButAsync(List.of(owner.id())));
        apart.until(() -> owner.ownership().next().isEmpty()
                && owner.ownership().current().owners().size() == 1);
    }

    private void loseOfSmall(MessageKind... lost) {
        apart.world.network().courier((from, to, kind) -> {
            boolean isOfSmall = from.equals(small.id()) || to.equals(small.id());
            return isOfSmall && List.of(lost).contains(kind) ? Courier.LOST : 0;
        });
    }

    @Test
    void aNodeThatHasMissedAMoveStillAnnouncesItsMergeToTheNewOwner() {
        apart.put(large.get(0), "other", "of the large cluster");
        apart.put(small, "brought", "of the small cluster");
        VersionId id = VersionId.notBefore(small.clusterMillis(), 1);
        loseOfSmall(MessageKind.MERGED);
        apart.meet();
        apart.awaitOne(apart.nodes);
        shrinkTo(large.get(0));
        apart.pass(Duration.ofMinutes(1));
        loseOfSmall(MessageKind.MERGED, MessageKind.VIEW_OFFER);
        WholeNode newcomer = apart.newNode(false);
        newcomer.start();
        apart.until(() -> newcomer.ownership() != null
                && newcomer.ownership().current().owners().contains(newcomer.id()));
        shrinkTo(newcomer);

        loseOfSmall(MessageKind.VIEW_OFFER);
        apart.pass(Duration.ofSeconds(10));
        loseOfSmall();
        apart.until(() -> !small.isAnnouncingMerge());

        assertIsUnknown(send(newcomer, id, Durability.QUORUM));
    }

    @Test
    void theLedgerOfAFileKeepsOutACopyWhoseClockWasAhead() {
        VersionId id = runAndReplace(Duration.ofHours(5));
        apart.meet();
        apart.awaitOne(apart.nodes);

        assertIsUnknown(send(large.get(0), id, Durability.QUORUM));
        assertThat(apart.read(small, KEY)).isEqualTo("later");
    }
}
