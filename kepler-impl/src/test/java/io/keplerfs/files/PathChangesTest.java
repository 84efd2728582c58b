package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.PathChange;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The moves, deletes and changes of attributes that a node runs for a file system. */
class PathChangesTest {
    private static final PathChange MOVE = new PathChange.Move("b", true);
    private static final byte[] OLD = VirtualCluster.content(1);
    private static final byte[] NEW = VirtualCluster.content(2);

    private VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);

    private CompletableFuture<VersionId> change(int node, String key, PathChange change, PutOptions options) {
        return InnerBucket.of(cluster.node(node).bucket()).orElseThrow().changePathAsync(key, change, options);
    }

    private Optional<FileInfo> find(String key) {
        return cluster.await(cluster.node(3).bucket().findAsync(key));
    }

    private List<String> keys() {
        return cluster.await(cluster.node(3).bucket().listPageAsync(ListOptions.prefix(""))).files().stream()
                .map(FileInfo::key)
                .toList();
    }

    private VersionId newId() {
        return VersionId.notBefore(cluster.millis(), cluster.loop.nowNanos());
    }

    private CompletableFuture<FileInfo> append(String key) {
        return ((AsyncAppends) cluster.node(2).bucket())
                .appendAsync(key, new ByteArrayInputStream(NEW), PutOptions.defaults(), AsyncAppends.Guard.OPEN);
    }

    /** Leaves what a mover does that dies after its first step. */
    private VersionId claim(String prefix, String source, String target) {
        return claim(prefix, source, target, newId());
    }

    private VersionId claim(String prefix, String source, String target, VersionId id) {
        FileInfo file = find(prefix + source).orElseThrow();
        VersionId replaced = find(prefix + target).map(FileInfo::version).orElse(VersionId.NONE);
        MoveClaim claim = new MoveClaim(true, source, file.version(), target, replaced, id);
        cluster.await(cluster.node(1).bucket().versions().replaceNotesAsync(file, claim.addTo(file.notes()), false));
        return claim.id();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRepeatedRequestSucceedsAndSparesTheNextFileOfThatName(boolean isRetry) {
        for (PathChange change :
                List.of(MOVE, new PathChange.Delete(), new PathChange.SetAttributes(Map.of("nio-owner", "ann")))) {
            cluster.put(1, "a", OLD);
            VersionId id = newId();
            PutOptions first = PutOptions.defaults().withVersion(id);
            cluster.await(change(1, "a", change, first));
            cluster.delete(1, "a");
            cluster.delete(1, "b");
            cluster.await(append("a"));
            Optional<FileInfo> next = find("a");

            assertThat(cluster.await(change(2, "a", change, isRetry ? first.retryOf(id) : first)))
                    .isEqualTo(id);

            assertThat(find("a")).isEqualTo(next);
            assertThat(keys()).containsExactly("a");
        }
    }

    @Test
    void twoOverlappingArrivalsOfAMoveBothSucceed() {
        cluster.network.courier((from, to, kind) -> 4);
        for (int millis = 0; millis < 40; millis += 2) {
            cluster.put(1, "a", OLD);
            PutOptions options = PutOptions.defaults().withVersion(newId());
            CompletableFuture<VersionId> first = change(1, "a", new PathChange.Move("b", false), options);
            cluster.pass(Duration.ofMillis(millis));

            assertThat(cluster.await(change(2, "a", new PathChange.Move("b", false), options)))
                    .isEqualTo(cluster.await(first));

            assertThat(keys()).containsExactly("b");
            cluster.delete(1, "b");
        }
    }

    @Test
    void aRetryThroughAnotherNodeEndsTheMoveOfANodeThatCrashedAtAnyStep() {
        cluster.network.courier((from, to, kind) -> 4);
        for (int millis = 2; millis < 36; millis += 4) {
            cluster.put(1, "a", OLD);
            VersionId id = newId();
            var unused = change(1, "a", MOVE, PutOptions.defaults().withVersion(id));
            cluster.pass(Duration.ofMillis(millis));
            cluster.node(1).restart();

            cluster.await(change(2, "a", MOVE, PutOptions.defaults().retryOf(id)));

            assertThat(keys()).containsExactly("b");
            assertThat(find("b").orElseThrow().version()).isEqualTo(id);
            assertThat(cluster.get(3, "b")).isEqualTo(OLD);
            cluster.pass(Duration.ofSeconds(2));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRetryAtLevel6DoesNotSucceedForACopyThatIsVoid(boolean isUndone) {
        cluster = new VirtualCluster(3, FormatLevel.SIX);
        cluster.put(1, "a", OLD);
        VersionId id = newId();
        FileInfo source = find("a").orElseThrow();
        // This stands for the claim, which is a change of notes under the id of the request.
        cluster.await(change(
                1,
                "a",
                new PathChange.SetAttributes(Map.of("nio-owner", "ann")),
                PutOptions.defaults().withVersion(id)));
        claim("", "a", "b");
        cluster.await(cluster.node(2)
                .bucket()
                .joinAsync("b", List.of(Piece.of(source)), PutOptions.ifAbsent().retryOf(id)));
        if (isUndone) {
            cluster.delete(2, "b");
        }

        assertThat(cluster.failureOf(change(2, "a", MOVE, PutOptions.defaults().retryOf(id))))
                .isInstanceOf(IndeterminateException.class);
    }

    @Test
    void aMoveAtLevel6WhoseNewNameIsTakenAtAnyStepLeavesNoClaim() {
        cluster = new VirtualCluster(3, FormatLevel.SIX);
        cluster.network.courier((from, to, kind) -> 4);
        int declined = 0;
        for (int millis = 0; millis < 40; millis += 4) {
            String source = "a" + millis;
            String target = "b" + millis;
            cluster.put(1, source, OLD);
            CompletableFuture<Boolean> moved = change(
                            1,
                            source,
                            new PathChange.Move(target, false),
                            PutOptions.defaults().withVersion(newId()))
                    .thenApply(copy -> true)
                    .exceptionallyCompose(Futures.fallback(PreconditionFailedException.class, false));
            cluster.pass(Duration.ofMillis(millis));
            var unused = cluster.node(2).bucket().putAsync(target, new byte[1], PutOptions.ifAbsent());

            boolean hasMoved = cluster.await(moved);

            assertThat(find(source).isEmpty()).isEqualTo(hasMoved);
            assertThat(find(source).flatMap(MoveClaim::on)).isEmpty();
            declined += find(source).flatMap(MoveClaim::everOn).isPresent() ? 1 : 0;
        }
        assertThat(declined).isPositive();
    }

    @Test
    void aNodeMakesNoClaimWhoseAgeNobodyCanTell() {
        cluster.put(1, "a", OLD);
        PutOptions options = PutOptions.defaults().withVersion(new VersionId(new UUID(0x4000, Long.MIN_VALUE)));

        assertThat(cluster.failureOf(change(1, "a", MOVE, options))).isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void theLateCopyOfADeclinedRequestChangesNothing() {
        PutOptions options = PutOptions.defaults().withVersion(newId());
        assertThat(cluster.failureOf(change(1, "a", MOVE, options))).isInstanceOf(PreconditionFailedException.class);
        cluster.pass(Duration.ofSeconds(2));
        cluster.await(append("a"));

        assertThat(cluster.failureOf(change(2, "a", MOVE, options))).isInstanceOf(PreconditionFailedException.class);
        assertThat(keys()).containsExactly("a");
    }

    @ParameterizedTest
    @CsvSource({
        "a, a",
        "a, unmarked",
        "a, missing/a",
        "a, unmarked/x",
        "a, reserved",
        "a, new/",
        "unmarked/x, b",
        "claimed, b"
    })
    void aNodeDeclinesAMoveThatAFileSystemMustJudge(String source, String target) {
        for (String key : List.of("a", "unmarked/x", "claimed", ReservedKeys.reservationOf("reserved"))) {
            cluster.put(1, key, new byte[1]);
        }
        claim("", "claimed", "c");
        Optional<FileInfo> before = find(source);

        assertThat(cluster.failureOf(change(1, source, new PathChange.Move(target, false), PutOptions.defaults())))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(find(source)).isEqualTo(before);
    }

    @Test
    void anAppendCompletesTheMoveOfADeadMoverFirst() {
        cluster.put(1, "a", OLD);
        claim("", "a", "b");

        cluster.await(append("a"));

        assertThat(cluster.get(3, "a")).isEqualTo(NEW);
        assertThat(cluster.get(3, "b")).isEqualTo(OLD);
    }

    @Test
    void anAppendDoesNotGuessWhereAWrapperStoresTheTarget() {
        cluster.put(1, "hot/a", OLD);
        claim("hot/", "a", "b");

        assertThat(cluster.failureOf(append("hot/a"))).isInstanceOf(UnavailableException.class);
        cluster.pass(Duration.ofMinutes(5));
        assertThat(cluster.await(append("hot/a")).sizeBytes()).isEqualTo(OLD.length + NEW.length);
        assertThat(keys()).containsExactly("hot/a");
    }

    /** The put stands for the commit of a node that has read the source of its copy while that was still claimed. */
    @Test
    void theLateCopyOfAMoveThatAnAppendHasCancelledIsRefused() {
        cluster.put(1, "tenant/a", OLD);
        VersionId id = claim("tenant/", "a", "b");
        PutOptions copy = PutOptions.ifAbsent()
                .withNotes(find("tenant/a").orElseThrow().notes())
                .retryOf(id);
        cluster.pass(Duration.ofMinutes(6));
        cluster.await(append("tenant/a"));

        assertThat(cluster.failureOf(cluster.node(1).bucket().putAsync("tenant/b", OLD, copy)))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(keys()).containsExactly("tenant/a");
    }

    @Test
    void theSourceOfAnOldMoveDoesNotReturnOnceItsCopyIsDeleted() {
        FileInfo source = cluster.put(1, "tenant/a", OLD);
        PutOptions copy = PutOptions.ifAbsent().withVersion(claim("tenant/", "a", "b"));
        Bucket bucket = cluster.node(1).bucket();
        cluster.await(bucket.putAsync("tenant/b", OLD, copy));
        cluster.await(bucket.deleteAsync("tenant/b", DeleteOptions.defaults()));
        cluster.pass(Duration.ofMinutes(6));

        FileInfo appended = cluster.await(append("tenant/a"));

        assertThat(appended.fileId()).isNotEqualTo(source.fileId());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, -60, 60})
    void anAppendEndsTheMoveOfAWrapperOnceItFindsTheCopy(int minutesAheadOfCluster) {
        FileInfo source = cluster.put(1, "tenant/a", OLD);
        VersionId id = VersionId.notBefore(
                cluster.millis() + Duration.ofMinutes(minutesAheadOfCluster).toMillis(), 1);
        PutOptions copy = PutOptions.ifAbsent().withVersion(claim("tenant/", "a", "b", id));
        CompletableFuture<FileInfo> append = append("tenant/a");
        cluster.pass(Duration.ofSeconds(1));
        assertThat(append).isNotDone();

        cluster.await(cluster.node(1).bucket().joinAsync("tenant/b", List.of(Piece.of(source)), copy));
        cluster.await(append);

        assertThat(cluster.get(3, "tenant/a")).isEqualTo(NEW);
        assertThat(cluster.get(3, "tenant/b")).isEqualTo(OLD);
    }

    @ParameterizedTest
    @CsvSource({"0, false, false", "0, true, false", "0, false, true", "3000, true, true"})
    void noCopyOfADeclinedRequestChangesTheNextFile(int millis, boolean isRetry, boolean restarts) {
        for (PathChange change : List.of(MOVE, new PathChange.Delete(), owner("ann"))) {
            for (VersionId id : List.of(newId(), new VersionId(new UUID(0x4000, Long.MIN_VALUE)))) {
                PutOptions first = PutOptions.defaults().withVersion(id);
                assertThat(cluster.failureOf(change(1, "a", change, first)))
                        .isInstanceOf(PreconditionFailedException.class);
                cluster.put(1, "a", NEW);
                Optional<FileInfo> next = find("a");
                if (restarts) {
                    cluster.node(2).restart();
                    while (cluster.await(
                            cluster.node(2).bucket().findAsync("a").handle((file, refusal) -> refusal != null))) {
                        cluster.pass(Duration.ofMillis(10));
                    }
                }
                cluster.pass(Duration.ofMillis(millis));

                assertThat(cluster.failureOf(change(2, "a", change, isRetry ? first.retryOf(id) : first)))
                        .isInstanceOf(PreconditionFailedException.class);
                assertThat(find("a")).isEqualTo(next);
                cluster.delete(1, "a");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void theCopyOfARequestThatWasDeclinedBeforeTheRiseChangesNothingAfterIt(boolean isRetry, boolean restarts) {
        cluster = new VirtualCluster(3, FormatLevel.SIX);
        PathChange delete = new PathChange.Delete();
        VersionId id = newId();
        PutOptions first = PutOptions.defaults().withVersion(id);
        assertThat(cluster.failureOf(change(1, "a", delete, first))).isInstanceOf(PreconditionFailedException.class);
        cluster.raiseLevel();
        if (restarts) {
            cluster.node(2).restart();
        }
        cluster.pass(Duration.ofSeconds(10));
        cluster.await(append("a"));

        assertThat(cluster.failureOf(change(2, "a", delete, isRetry ? first.retryOf(id) : first)))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(keys()).containsExactly("a");
    }

    @Test
    void theCopyOfARequestThatChangedNoAttributeSparesALaterOne() {
        cluster.put(1, "a", OLD);
        cluster.await(change(1, "a", owner("ann"), PutOptions.defaults()));
        PutOptions again = PutOptions.defaults().withVersion(newId());
        cluster.await(change(1, "a", owner("ann"), again));
        cluster.await(change(1, "a", owner("bob"), PutOptions.defaults()));

        cluster.await(change(2, "a", owner("ann"), again).handle((id, declined) -> true));

        assertThat(find("a").orElseThrow().notes().pairs()).containsEntry("nio-owner", "bob");
    }

    private static PathChange owner(String name) {
        return new PathChange.SetAttributes(Map.of("nio-owner", name));
    }

    @Test
    void aRetryAtTheSameNodeSucceedsAfterTheOwnersHaveForgottenTheChange() {
        cluster.put(1, "a", OLD);
        VersionId id = newId();
        cluster.await(
                change(1, "a", new PathChange.Delete(), PutOptions.defaults().withVersion(id)));
        for (int write = 0; write < 70; write++) {
            cluster.put(1, "a", new byte[1]);
        }

        assertThat(cluster.await(change(
                        1, "a", new PathChange.Delete(), PutOptions.defaults().retryOf(id))))
                .isEqualTo(id);
        assertThat(keys()).containsExactly("a");
    }
}
