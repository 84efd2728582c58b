package io.keplerfs.sim.features;

import static io.keplerfs.sim.whole.World.BUCKET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.files.expiry.RuleSource;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimExpiry;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** One of three nodes has a wrong wall clock. Nothing may go early, and all must still go in its time. */
@Tag("long")
@Tag("busy")
@Isolated
class WrongClockTest {
    private static final Duration AGE = Duration.ofMinutes(30);
    private static final Duration FAR = Duration.ofDays(40);

    private final ClustersApart world = new ClustersApart(1, List.of(3));
    private final WholeNode right = world.nodes.get(0);
    private final WholeNode wrong = world.nodes.get(2);
    private final Bucket files = ClustersApart.files(right);

    private void change(UnaryOperator<BucketSettings> change) {
        world.await(right.cluster().changeBucketAsync(BUCKET, change));
    }

    /** Ids of the node, without a time, and with a time long ago. */
    private static List<PutOptions> everyKindOfId(int number) {
        return List.of(
                PutOptions.defaults(),
                PutOptions.defaults().withVersion(new VersionId(new UUID(7, number))),
                PutOptions.defaults().withVersion(VersionId.notBefore(1000, number)));
    }

    private void putWithEveryId(WholeNode node, int number, Durability durability) {
        List<PutOptions> kinds = everyKindOfId(number);
        for (PutOptions options : kinds) {
            world.await(ClustersApart.files(node)
                    .putAsync(
                            durability + " " + kinds.indexOf(options),
                            new byte[1],
                            options.withDurability(durability)));
        }
    }

    private void roundOn(WholeNode node) {
        change(settings -> settings.withoutNote(ExpiryNote.ROUND));
        try (SimThreads threads = new SimThreads()) {
            world.await(SimExpiry.round(threads, node, BUCKET, new RuleSource.OfBucket()));
        }
    }

    private void pass(Duration time) {
        world.nodes.forEach(node -> node.life().age(time));
        world.pass(Duration.ofSeconds(3));
    }

    private List<?> versions() {
        return world.await(files.versions().listPageAsync(ListOptions.prefix(""), Optional.empty()))
                .versions();
    }

    private void assertGoOnlyInTheirTime(Supplier<List<?>> left, int before, int after) {
        pass(AGE.dividedBy(2));
        for (WholeNode node : List.of(wrong, right)) {
            roundOn(node);
            assertThat(left.get()).hasSize(before);
        }
        pass(AGE);
        roundOn(right);
        assertThat(left.get()).hasSize(after);
    }

    @Test
    @Tag("promise")
    void aClockThatJumpsAheadExpiresNoFile() {
        change(settings -> settings.withExpiry("", AGE));
        putWithEveryId(right, 1, Durability.QUORUM);
        wrong.setSkew(FAR);
        assertGoOnlyInTheirTime(this::versions, 3, 0);
    }

    @Test
    void theFilesOfAWriterWhoseClockIsBehindStayAsLongAsOthers() {
        change(settings -> settings.withExpiry("", AGE));
        wrong.setSkew(FAR.negated());
        putWithEveryId(wrong, 1, Durability.QUORUM);
        putWithEveryId(wrong, 2, Durability.FAST);
        assertGoOnlyInTheirTime(this::versions, 6, 0);
    }

    @Test
    void soDoTheVersionsThatItHasReplaced() {
        change(settings -> settings.withVersioning(Versioning.ON).withExpiry(ExpiryRule.oldVersions("", AGE)));
        wrong.setSkew(FAR.negated());
        putWithEveryId(wrong, 1, Durability.QUORUM);
        putWithEveryId(wrong, 2, Durability.QUORUM);
        assertGoOnlyInTheirTime(this::versions, 6, 3);
    }

    @Test
    void soDoItsUploads() {
        change(settings -> settings.withExpiry(ExpiryRule.uploads("", AGE)));
        wrong.setSkew(FAR.negated());
        world.await(ClustersApart.files(wrong).beginPartsAsync("upload", PutOptions.defaults()));
        assertGoOnlyInTheirTime(
                () -> world.await(files.partUploads().listPageAsync(ListOptions.prefix("")))
                        .uploads(),
                1,
                0);
    }

    /** Such a restart moves the time of the cluster by six hours. */
    @Test
    void aRestartWithAClockAheadExpiresNoFile() {
        change(settings -> settings.withExpiry("", AGE));
        putWithEveryId(right, 1, Durability.QUORUM);
        wrong.crash();
        wrong.setSkew(FAR);
        wrong.start();
        world.pass(Duration.ofSeconds(10));
        assertGoOnlyInTheirTime(this::versions, 3, 0);
    }

    /** The date of the version is as wrong as the clock that judges it. */
    @Test
    void aNodeWhoseClockIsAheadEndsNoRetentionOfItsOwnVersions() {
        change(settings -> settings.withVersioning(Versioning.ON).withHolds());
        Hold hold = Hold.NONE.withRetention(
                Hold.Mode.COMPLIANCE,
                Instant.ofEpochMilli(right.life().wallMillis()).plus(AGE));
        wrong.setSkew(FAR);
        Bucket there = ClustersApart.files(wrong);
        FileInfo held = world.await(
                there.putAsync("held", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withHold(hold))));
        Supplier<CompletableFuture<?>> removal =
                () -> there.versions().deleteAsync("held", held.version(), DeleteOptions.defaults());

        assertThatThrownBy(() -> world.await(removal.get())).hasCauseInstanceOf(ForbiddenException.class);
        assertThatThrownBy(() -> world.await(there.versions().replaceNotesAsync(held, Notes.NONE, false)))
                .hasCauseInstanceOf(ForbiddenException.class);
        pass(AGE);
        world.await(removal.get());
        assertThat(versions()).isEmpty();
    }

    private static void assertFound(String bug, PatchedCode.Scenario... stories) {
        PatchedCode patched = Patch.named(bug).plant().inPlace();
        assertThat(stories)
                .allSatisfy(
                        story -> assertThatThrownBy(() -> patched.run(story)).isInstanceOf(AssertionError.class));
    }

    @Test
    void plantedBugsAreFound() {
        assertFound(
                "EXPIRY_TRUSTS_THE_ID",
                () -> new WrongClockTest().aClockThatJumpsAheadExpiresNoFile(),
                () -> new WrongClockTest().theFilesOfAWriterWhoseClockIsBehindStayAsLongAsOthers(),
                () -> new WrongClockTest().soDoTheVersionsThatItHasReplaced());
        assertFound(
                "ONE_CLOCK_TELLS_THE_DATE",
                () -> new WrongClockTest().aRestartWithAClockAheadExpiresNoFile(),
                () -> new WrongClockTest().aNodeWhoseClockIsAheadEndsNoRetentionOfItsOwnVersions());
        assertFound("UPLOAD_EXPIRES_BY_ITS_DATE", () -> new WrongClockTest().soDoItsUploads());
    }
}
