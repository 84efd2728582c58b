package io.keplerfs.sim.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Consistency;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.NodeHealth;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.release.LevelStatus;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.whole.ChangingOwners;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.ContentGenerator;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a member without data does while the cluster changes around it, in virtual time. */
@Tag("long")
@Tag("promise")
class NonOwnerStoriesTest {
    private static final String LARGE = "x".repeat(2 * WholeNode.CHUNK);

    private ClustersApart world = new ClustersApart(1, List.of(3));

    private WholeNode owner(int number) {
        return world.nodes.get(number);
    }

    private WholeNode startNonOwner(WholeNode... unreachable) {
        WholeNode node = world.newNode(false);
        node.ownsData = false;
        for (WholeNode other : unreachable) {
            world.world.network().cut(node.id(), other.id());
            world.world.network().cut(other.id(), node.id());
        }
        node.start();
        world.pass(Duration.ofSeconds(5));
        return node;
    }

    private NodeHealth health(WholeNode node) {
        return world.await(node.cluster().statusAsync()).health();
    }

    @Test
    void aFastWriteOutlivesItAndALocalReadFindsTheFile() {
        WholeNode node = startNonOwner();
        Bucket files = ClustersApart.files(node);
        world.put(owner(0), "deleted", "old");
        assertThat(world.await(files.headAsync("deleted", GetOptions.local())).sizeBytes())
                .isEqualTo(3);
        assertThat(world.await(files.listPageAsync(ListOptions.prefix("").withConsistency(Consistency.LOCAL)))
                        .files())
                .hasSize(1);
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);

        world.await(CompletableFuture.allOf(
                        files.putAsync("small", "new".getBytes(UTF_8), fast),
                        files.putAsync("large", LARGE.getBytes(UTF_8), fast),
                        files.deleteAsync("deleted", DeleteOptions.defaults().withDurability(Durability.FAST)))
                .thenRun(node::crash));

        assertThat(Stream.of("small", "large", "deleted").map(key -> world.read(owner(1), key)))
                .containsExactly("new", LARGE, ClustersApart.MISSING);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2 * WholeNode.CHUNK})
    void itRefusesAFastWriteOfVersionsAsAnOwnerDoes(int bytes) {
        world.await(
                owner(0).cluster().changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
        Bucket files = ClustersApart.files(startNonOwner());
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);

        assertThatThrownBy(() -> world.await(files.putAsync("file", new byte[bytes], fast)))
                .hasCauseInstanceOf(InvalidRequestException.class);
    }

    /** It knows too little of the owners to tell whether one was restored from a snapshot. */
    @Test
    void itGetsNoVoteOfAnOwnerThatHasMetNoMemberSinceItsStart() {
        WholeNode node = startNonOwner();
        world.put(node, "file", "content");
        owner(2).crash();
        world.world.network().cut(owner(0).id(), owner(1).id());
        world.world.network().cut(owner(1).id(), owner(0).id());
        owner(0).crash();
        owner(0).start();
        world.pass(Duration.ofSeconds(3));

        assertThatThrownBy(() -> world.read(node, "file")).hasCauseInstanceOf(UnavailableException.class);

        world.world.network().mend(owner(0).id(), owner(1).id());
        world.world.network().mend(owner(1).id(), owner(0).id());
        assertThat(world.read(node, "file")).isEqualTo("content");
    }

    @Test
    void itCountsInNoQuorum() {
        WholeNode node = startNonOwner();
        startNonOwner();
        world.put(node, "file", "kept");
        owner(0).crash();
        owner(1).crash();

        assertThatThrownBy(() -> world.await(ClustersApart.files(node)
                        .putAsync("file", new byte[1], PutOptions.defaults().withDurability(Durability.FAST))))
                .hasCauseInstanceOf(UnavailableException.class);
        assertThat(health(node).ready()).isFalse();
    }

    @Test
    void itReplacesNoVersionIfTheNodeThatTurnedVersioningOnDoesNotKnowIt() {
        WholeNode node = startNonOwner(owner(0));
        world.put(node, "file", "first");

        world.await(
                owner(0).cluster().changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
        world.put(node, "file", "second");

        assertThat(world.await(ClustersApart.files(owner(0))
                                .versions()
                                .listPageAsync(ListOptions.prefix(""), Optional.empty()))
                        .versions())
                .hasSize(2);
    }

    /** A node that has left is in no view either, and so is waited for only by those who know it from gossip. */
    @Test
    void aDrainedNodeThatItDoesNotKnowReplacesNoVersion() {
        world = new ClustersApart(1, List.of(4));
        WholeNode drained = owner(3);
        world.await(ClusterAdmin.of(owner(0).cluster()).views().drainAsync(drained.id()));
        world.until(() -> drained.ownership().member(drained.id()).isEmpty());
        WholeNode node = startNonOwner(drained);
        world.put(drained, "file", "first");

        world.await(node.cluster().changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
        world.put(drained, "file", "second");

        assertThat(world.await(ClustersApart.files(owner(0))
                                .versions()
                                .listPageAsync(ListOptions.prefix(""), Optional.empty()))
                        .versions())
                .hasSize(2);
    }

    @Test
    void itAcknowledgesNoPutIntoABucketWhoseDeleteItHasMissed() {
        WholeNode node = startNonOwner(owner(0));
        assertThat(world.read(node, "file")).isEqualTo(ClustersApart.MISSING);

        world.await(owner(0).cluster().deleteBucketAsync(World.BUCKET));

        assertThatThrownBy(() -> world.put(node, "file", "lost")).hasCauseInstanceOf(NotFoundException.class);
    }

    @Test
    void itsDeathDelaysNoChangeOfABucket() {
        startNonOwner().crash();
        CompletableFuture<?> deleted = owner(0).cluster().deleteBucketAsync(World.BUCKET);
        world.pass(Duration.ofSeconds(2));

        assertThat(deleted).isCompleted();
    }

    @Test
    void itSendsEachChunkOnce() {
        WholeNode node = startNonOwner();
        byte[] content = new byte[40 * WholeNode.CHUNK];
        new Random(1).nextBytes(content);
        AtomicInteger sent = new AtomicInteger();
        world.world.network().gate = (from, to, kind) -> {
            if (from.equals(node.id())
                    && ChangingOwners.isOneOf(kind, MessageKind.CHUNK_PUT, MessageKind.CHUNK_CHAIN)) {
                sent.incrementAndGet();
            }
            return false;
        };

        world.await(ClustersApart.files(node).putAsync("file", content));
        world.pass(Duration.ofSeconds(10));

        assertThat(sent).hasValueBetween(40, 44);
        assertThat(ContentGenerator.chunksOf(content))
                .allMatch(chunk ->
                        world.nodes.subList(0, 3).stream().allMatch(owner -> owner.diskContent.hasGood(chunk)));
    }

    @Test
    void theLevelDoesNotRiseWhileThatWouldLockItOut() {
        world = new ClustersApart(1, List.of(3), Duration.ofDays(1), number -> OldFormats.LAST_RELEASE);
        WholeNode old = world.newNode(false);
        old.ownsData = false;
        old.release = OldFormats.LAST_RELEASE;
        old.start();
        for (int number = 0; number < 3; number++) {
            owner(number).crash();
            owner(number).release = Release.THIS;
            owner(number).start();
            world.pass(Duration.ofSeconds(5));
        }

        assertThatThrownBy(() -> world.await(owner(0).levels().finish()))
                .hasCauseInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("n4 runs release 0.1.0-M8");
        world.put(old, "file", LARGE);
        assertThat(owner(0).diskContent.formatLevel).isEqualTo(6);

        old.crash();
        WholeNode updated = startNonOwner();
        assertThat(world.await(owner(0).levels().finish()).level()).isEqualTo(FormatLevel.NEWEST.number());
        assertThat(world.read(updated, "file")).isEqualTo(LARGE);
    }

    @Test
    void theDayBeforeTheRiseBeginsWithItsUpdate() {
        world = new ClustersApart(1, List.of(3), Duration.ofDays(1), number -> OldFormats.LAST_RELEASE);
        WholeNode old = world.newNode(false);
        old.ownsData = false;
        old.release = OldFormats.LAST_RELEASE;
        old.start();
        for (int number = 0; number < 3; number++) {
            owner(number).crash();
            owner(number).release = Release.THIS;
            owner(number).start();
            world.pass(Duration.ofSeconds(5));
        }
        Duration before = Duration.ofMinutes(10);
        world.pass(before);

        old.crash();
        startNonOwner();

        assertThat(world.await(owner(0).levels().status()).risesIn().orElseThrow())
                .isGreaterThan(LevelStatus.RISES_AFTER.minus(before.dividedBy(2)));
    }

    @Test
    void itFollowsItsClusterIntoAMerge() {
        world = new ClustersApart(1, List.of(3, 1));
        WholeNode node = startNonOwner(owner(0), owner(1), owner(2));
        world.put(node, "of smaller", LARGE);
        world.put(owner(0), "of larger", "other");

        world.meet();
        world.awaitOne(world.nodes.subList(0, 4));
        world.pass(Duration.ofSeconds(20));

        assertThat(world.read(node, "of smaller")).isEqualTo(LARGE);
        assertThat(world.read(node, "of larger")).isEqualTo("other");
    }

    @Test
    void itJoinsTheClusterThatReplacesAllItsOwners() {
        WholeNode node = startNonOwner();
        world.nodes.subList(0, 3).forEach(WholeNode::crash);
        world.pass(Duration.ofSeconds(1));
        WholeNode founder = world.newNode(true);
        founder.start();
        world.pass(Duration.ofSeconds(30));

        world.await(node.cluster().createBucketAsync(World.BUCKET));
        world.put(node, "file", "new");

        assertThat(world.read(founder, "file")).isEqualTo("new");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void itServesAllFilesAfterTheClusterHasShrunkToOneOwner(int owners) {
        world = new ClustersApart(owners, List.of(owners));
        WholeNode node = startNonOwner();
        IntStream.range(0, 20).forEach(file -> world.put(node, "file " + file, file + LARGE));

        world.await(ClusterAdmin.of(node.cluster()).views().drainAllButAsync(List.of(owner(0).id())));
        world.put(node, "file 20", 20 + LARGE);
        world.pass(Duration.ofSeconds(30));
        assertThat(owner(0).ownership().allMembers()).containsExactly(owner(0).id());
        world.nodes.subList(1, owners).forEach(WholeNode::crash);

        IntStream.rangeClosed(0, 20)
                .forEach(file -> assertThat(world.read(node, "file " + file)).isEqualTo(file + LARGE));
    }
}
