package io.keplerfs.sim.members;

import static io.keplerfs.sim.whole.World.BUCKET;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A member without data misses a change that nobody has waited for, and must still follow it. */
@Tag("long")
@Tag("busy")
@Isolated
class NonOwnerCacheTest {
    private final ClustersApart world = new ClustersApart(1, List.of(3));
    private final List<WholeNode> owners = List.copyOf(world.nodes);
    private final WholeNode owner = owners.get(0);
    private final WholeNode member = startMemberApartFrom(owner);
    private final Bucket files = ClustersApart.files(member);

    private WholeNode startMemberApartFrom(WholeNode other) {
        WholeNode node = world.newNode(false);
        node.ownsData = false;
        world.world.network().cut(node.id(), other.id());
        world.world.network().cut(other.id(), node.id());
        node.start();
        world.pass(Duration.ofSeconds(5));
        return node;
    }

    private static EmbeddedCluster cluster(WholeNode node) {
        return (EmbeddedCluster) node.cluster();
    }

    /** The member has just read the bucket when the owner changes it. */
    private void changeUnseen(Supplier<CompletableFuture<?>> change) {
        world.await(member.cluster().createBucketAsync(BUCKET));
        world.await(change.get());
    }

    private void makeAnewWithAFile() {
        KeplerCluster cluster = owner.cluster();
        changeUnseen(() -> cluster.bucket(BUCKET)
                .deleteAsync("file")
                .thenCompose(empty -> cluster.deleteBucketAsync(BUCKET))
                .thenCompose(deleted -> cluster.createBucketAsync(BUCKET))
                .thenCompose(anew -> anew.putAsync("file", "new".getBytes(UTF_8))));
    }

    @Test
    @Tag("promise")
    void aGetFindsTheFileOfARecreatedBucket() {
        makeAnewWithAFile();
        assertThat(world.read(member, "file")).isEqualTo("new");
    }

    @Test
    void everyOtherCallFindsItToo() {
        ListOptions all = ListOptions.prefix("");
        makeAnewWithAFile();
        assertThat(world.await(files.listPageAsync(all)).files()).hasSize(1);
        makeAnewWithAFile();
        assertThat(world.await(files.headAsync("file", GetOptions.local())).sizeBytes())
                .isEqualTo(3);
        makeAnewWithAFile();
        assertThat(world.await(files.versions().listPageAsync(all, Optional.empty()))
                        .versions())
                .hasSize(1);
        makeAnewWithAFile();
        assertThat(world.await(files.versions().findAsync("file", Optional.empty())))
                .isPresent();
        makeAnewWithAFile();
        assertThat(world.await(files.changePageAsync(Optional.empty())).changes())
                .singleElement()
                .matches(change -> !change.deleted());
        makeAnewWithAFile();
        assertThat(world.await(cluster(member).spaceOf(BUCKET)))
                .isEqualTo(world.await(cluster(owner).spaceOf(BUCKET)));
        makeAnewWithAFile();
        assertThat(world.await(files.deleteAsync("file"))).isTrue();
        makeAnewWithAFile();
        world.put(member, "file", "newer");
        assertThat(world.read(owner, "file")).isEqualTo("newer");
    }

    @Test
    void aDeletedBucketIsMissingAndNotEmpty() {
        changeUnseen(() -> owner.cluster().deleteBucketAsync(BUCKET));
        assertThatThrownBy(() -> world.await(files.listPageAsync(ListOptions.prefix(""))))
                .hasCauseInstanceOf(NotFoundException.class);
    }

    /** Only the owners get a key, so a put that follows the setting is refused. */
    @Test
    void noPutIsStoredInTheClearAfterEncryptionWasTurnedOn() {
        for (WholeNode node : owners) {
            node.crash();
            node.hasKeys = true;
            node.start();
            world.pass(Duration.ofSeconds(5));
        }
        List<Supplier<CompletableFuture<?>>> writes = List.of(
                () -> files.putAsync("small", new byte[1]),
                () -> files.putAsync("large", new byte[2 * WholeNode.CHUNK]),
                () -> files.beginPartsAsync("parts", PutOptions.defaults()));
        for (Supplier<CompletableFuture<?>> write : writes) {
            world.await(owner.cluster().changeBucketAsync(BUCKET, BucketSettings::withoutEncryption));
            changeUnseen(() -> owner.cluster().changeBucketAsync(BUCKET, BucketSettings::withEncryption));
            assertThatThrownBy(() -> world.await(write.get())).hasCauseInstanceOf(ForbiddenException.class);
        }
    }

    @Test
    void quotaAndPolicyCountAtOnce() {
        changeUnseen(() -> cluster(owner).quotas().setAsync(BUCKET, Quota.NONE.withBytes(1)));
        assertThatThrownBy(() -> world.put(member, "file", "too large")).hasCauseInstanceOf(ForbiddenException.class);

        changeUnseen(() -> owner.cluster().changeBucketAsync(BUCKET, settings -> settings.withNote("who", "nobody")));
        assertThat(world.await(member.cluster().bucketInfoAsync(BUCKET))
                        .settings()
                        .notes())
                .containsEntry("who", "nobody");
    }

    @Test
    void aSmallGetTakesOneRoundTripAndASmallPutFour() {
        world.meet();
        world.pass(Duration.ofSeconds(5));
        world.put(member, "file", "small");
        world.pass(Duration.ofSeconds(1));

        assertThat(roundTrips(() -> world.readAsync(member, "file"))).isEqualTo(1);
        assertThat(roundTrips(() -> files.putAsync("other", new byte[1]))).isEqualTo(4);
    }

    /** The member and the owners run in turns, so each turn of the owners answers one round. */
    private int roundTrips(Supplier<CompletableFuture<?>> start) {
        Duration turn = Duration.ofMillis(40);
        owners.forEach(node -> node.life().pause(turn));
        CompletableFuture<?> call = start.get();
        int trips = 0;
        for (world.pass(turn.minusMillis(1)); !call.isDone(); trips++) {
            member.life().pause(turn);
            world.pass(turn.minusMillis(1));
            owners.forEach(node -> node.life().pause(turn));
            world.pass(turn.minusMillis(1));
        }
        call.join();
        return trips;
    }

    @Test
    void theKeysOfItsFormerClusterEndWithThatCluster() {
        String former = world.await(cluster(owner).accessKeys().createAsync(AccessKeyOptions.named("former")))
                .key()
                .id();
        assertThat(world.await(cluster(member).currentKeys(PutOptions.DEFAULT_TIMEOUT))
                        .find(former))
                .isPresent();
        owners.forEach(WholeNode::crash);
        world.pass(Duration.ofSeconds(1));
        List<WholeNode> others = List.of(world.newNode(true), world.newNode(false), world.newNode(false));
        others.forEach(WholeNode::start);
        world.pass(Duration.ofSeconds(30));
        String present = world.await(cluster(others.get(0)).accessKeys().createAsync(AccessKeyOptions.named("present")))
                .key()
                .id();

        assertThat(world.await(cluster(member).currentKeys(PutOptions.DEFAULT_TIMEOUT))
                        .withoutSecrets())
                .extracting(key -> key.id())
                .containsExactly(present);
    }

    @Test
    void aMemberThatTrustsItsCacheIsFound() {
        PatchedCode patched =
                Patch.named("NON_OWNER_TRUSTS_CACHED_BUCKET").plant().inPlace();
        List<PatchedCode.Scenario> stories = List.of(
                () -> new NonOwnerCacheTest().aGetFindsTheFileOfARecreatedBucket(),
                () -> new NonOwnerCacheTest().aDeletedBucketIsMissingAndNotEmpty(),
                () -> new NonOwnerCacheTest().noPutIsStoredInTheClearAfterEncryptionWasTurnedOn(),
                () -> new NonOwnerCacheTest().quotaAndPolicyCountAtOnce());
        assertThat(stories)
                .allSatisfy(
                        story -> assertThatThrownBy(() -> patched.run(story)).isInstanceOf(AssertionError.class));
    }

    @Test
    void aMemberThatKeepsFormerKeysIsFound() {
        PatchedCode patched = Patch.named("KEYS_OUTLIVE_THEIR_CLUSTER").plant().inPlace();
        assertThatThrownBy(
                        () -> patched.run(() -> new NonOwnerCacheTest().theKeysOfItsFormerClusterEndWithThatCluster()))
                .isInstanceOf(AssertionError.class);
    }
}
