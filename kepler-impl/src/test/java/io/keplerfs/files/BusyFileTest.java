package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.PathChange;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes one file while appends or a move act on it. */
class BusyFileTest {
    private static final String KEY = "log";

    private final VirtualCluster cluster = new VirtualCluster(3, FormatLevel.NEWEST);
    private boolean rests;

    private Bucket bucket(int node) {
        return cluster.node(node).bucket();
    }

    private CompletableFuture<FileInfo> append(String key, String text) {
        return ((AsyncAppends) bucket(1))
                .appendAsync(
                        key,
                        new ByteArrayInputStream(text.getBytes(UTF_8)),
                        PutOptions.defaults(),
                        AsyncAppends.Guard.OPEN);
    }

    private CompletableFuture<FileInfo> appendWithoutRest() {
        return append(KEY, ".").thenCompose(last -> rests ? completedFuture(last) : appendWithoutRest());
    }

    private String content(String key) {
        return new String(cluster.get(3, key), UTF_8);
    }

    private FileInfo head() {
        return cluster.await(bucket(3).headAsync(KEY, GetOptions.defaults()));
    }

    private void setVersioning(BucketSettings.Versioning versioning) {
        cluster.await(cluster.node(1)
                .cluster
                .changeBucketAsync(VirtualCluster.BUCKET, settings -> settings.withVersioning(versioning)));
    }

    private static Notes counted(Notes notes) {
        return notes.with("count", notes.pairs().getOrDefault("count", "") + "I");
    }

    @ParameterizedTest
    @CsvSource({"OFF, 1", "OFF, 2", "ON, 1", "ON, 2"})
    void notesAndADeleteReachTheCurrentVersionBesideARestlessAppender(BucketSettings.Versioning versioning, int node) {
        setVersioning(versioning);
        cluster.await(append(KEY, "start;"));
        cluster.nodes.forEach(each -> cluster.network.slow(each.id(), each == cluster.node(2) ? 8 : 2));
        CompletableFuture<FileInfo> appender = appendWithoutRest();

        for (int change = 0; change < 4; change++) {
            cluster.await(bucket(node).annotateAsync(KEY, Optional.empty(), BusyFileTest::counted));
        }
        assertThat(head().notes().pairs()).containsEntry("count", "IIII");
        assertThat(cluster.await(bucket(node).deleteAsync(KEY, DeleteOptions.defaults())))
                .isTrue();

        rests = true;
        cluster.await(appender);
        cluster.await(append(KEY, "."));
        assertThat(content(KEY)).matches("\\.+");
    }

    @ParameterizedTest
    @CsvSource({"OFF", "ON"})
    void aNoteThatWaitsDoesNotReachAReplacement(BucketSettings.Versioning versioning) {
        setVersioning(versioning);
        cluster.network.courier((from, to, kind) -> 2);
        for (int millis = 0; millis < 12; millis++) {
            cluster.put(1, KEY, new byte[1]);
            AtomicInteger runs = new AtomicInteger();
            CompletableFuture<FileInfo> noted = bucket(2)
                    .annotateAsync(KEY, Optional.empty(), notes -> notes.with("run", "" + runs.incrementAndGet()));
            cluster.until(() -> runs.get() > 0);
            cluster.pass(Duration.ofMillis(millis));
            cluster.put(1, KEY, new byte[2]);
            cluster.until(noted::isDone);

            assertThat(head().notes().pairs()).doesNotContainEntry("run", "1");
        }
    }

    /** A balancer sends each attempt to another node, which has forgotten the loss when its turn comes again. */
    @ParameterizedTest
    @CsvSource({"OFF", "ON"})
    void aSlowChangeOfNotesGetsItsTurnThroughChangingNodes(BucketSettings.Versioning versioning) {
        setVersioning(versioning);
        cluster.await(append(KEY, "start;"));
        CompletableFuture<FileInfo> line = completedFuture(head());
        for (int node = 1; node <= 2; node++) {
            FileInfo seen = head();
            for (int second = 0; second < 4; second++) {
                line = line.thenCompose(last -> append(KEY, "."));
                cluster.pass(Duration.ofSeconds(1));
            }
            CompletableFuture<FileInfo> attempt = InnerBucket.of(bucket(node))
                    .orElseThrow()
                    .replaceNotesIfCurrentAsync(seen, counted(seen.notes()), false);
            cluster.until(attempt::isDone);
            cluster.pass(Duration.ofMillis(100));
        }

        assertThat(head().notes().pairs()).containsEntry("count", "I");
        cluster.await(line);
        assertThat(content(KEY)).isEqualTo("start;........");
    }

    @ParameterizedTest
    @CsvSource({"OFF", "ON"})
    void aNoteBesideAMoveReachesTheTargetOrFindsNoFile(BucketSettings.Versioning versioning) {
        setVersioning(versioning);
        cluster.network.courier((from, to, kind) -> 2);
        Bucket bucket = bucket(2);
        for (int millis = 0; millis < 30; millis += 2) {
            cluster.put(1, KEY, new byte[1]);
            String target = "log." + millis;
            CompletableFuture<VersionId> move = InnerBucket.of(bucket(1))
                    .orElseThrow()
                    .changePathAsync(KEY, new PathChange.Move(target, false), PutOptions.defaults());
            cluster.pass(Duration.ofMillis(millis));

            boolean isNoted = cluster.await(bucket.annotateAsync(KEY, Optional.empty(), BusyFileTest::counted)
                    .thenApply(noted -> true)
                    .exceptionallyCompose(Futures.fallback(NotFoundException.class, false)));
            cluster.await(move);

            FileInfo moved = cluster.await(bucket(3).findAsync(target)).orElseThrow();
            assertThat(moved.notes().pairs().containsKey("count")).as(target).isEqualTo(isNoted);
        }
    }

    @Test
    void aNoteFailsUntilAClaimThatNoNodeCanEndIsReleased() {
        claim("the key as a wrapper shows it");

        assertThat(cluster.failureOf(bucket(1).annotateAsync(KEY, Optional.empty(), BusyFileTest::counted)))
                .isInstanceOf(UnavailableException.class);
        assertThat(head().notes().pairs()).doesNotContainKey("count");

        cluster.pass(Duration.ofMinutes(5));
        cluster.await(bucket(1).annotateAsync(KEY, Optional.empty(), BusyFileTest::counted));
        assertThat(head().notes().pairs()).containsEntry("count", "I");
        assertThat(MoveClaim.isOpenIn(head())).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void oneRefusedChangeOfNotesHoldsAppendsBackOnlyForAMover(boolean isMover) {
        FileInfo seen = cluster.await(append(KEY, "."));
        cluster.pass(Duration.ofSeconds(2));
        for (int line = 0; line < 4; line++) {
            cluster.await(append(KEY, "."));
        }
        MoveClaim claim = new MoveClaim(
                true, KEY, seen.version(), "log.1", VersionId.NONE, VersionId.notBefore(cluster.millis(), 1));
        Notes notes = isMover ? claim.addTo(seen.notes()) : counted(seen.notes());
        assertThat(cluster.failureOf(bucket(2).versions().replaceNotesAsync(seen, notes, false)))
                .isInstanceOf(PreconditionFailedException.class);
        cluster.pass(Duration.ofMillis(100));

        CompletableFuture<FileInfo> append = append(KEY, ".");
        cluster.pass(Duration.ofSeconds(1));

        assertThat(append.isDone()).isEqualTo(!isMover);
    }

    private MoveClaim claim(String sourceKey) {
        FileInfo file = cluster.put(1, KEY, "old;".getBytes(UTF_8));
        MoveClaim claim = new MoveClaim(
                true, sourceKey, file.version(), "log.1", VersionId.NONE, VersionId.notBefore(cluster.millis(), 1));
        cluster.await(bucket(2).versions().replaceNotesAsync(file, claim.addTo(file.notes()), false));
        return claim;
    }

    @ParameterizedTest
    @CsvSource({"log, new;, old;", "log.1, '', old;new;"})
    void anAppendEndsTheMoveOfAMoverThatHasDiedAfterItsCopy(String key, String source, String target) {
        PutOptions copy = PutOptions.ifAbsent().withVersion(claim(KEY).id());
        cluster.await(bucket(2).joinAsync("log.1", List.of(Piece.of(head())), copy));

        cluster.await(append(key, "new;"));

        assertThat(cluster.await(bucket(3).findAsync(KEY)).isPresent() ? content(KEY) : "")
                .isEqualTo(source);
        assertThat(content("log.1")).isEqualTo(target);
    }

    @ParameterizedTest
    @CsvSource({"false, old;new;", "true, new;"})
    void aWriteFailsUntilAClaimThatNoNodeCanEndIsReleased(boolean isPut, String result) {
        claim("the key as a wrapper shows it");
        Supplier<CompletableFuture<FileInfo>> write =
                () -> isPut ? cluster.putLater(1, KEY, "new;".getBytes(UTF_8)) : append(KEY, "new;");

        assertThat(cluster.failureOf(write.get())).isInstanceOf(UnavailableException.class);
        assertThat(content(KEY)).isEqualTo("old;");

        cluster.pass(Duration.ofMinutes(5));
        cluster.await(write.get());
        assertThat(content(KEY)).isEqualTo(result);
    }

    @ParameterizedTest
    @CsvSource({"OFF", "ON"})
    void aPutEndsTheMoveOfTheFileThatItWouldReplace(BucketSettings.Versioning versioning) {
        setVersioning(versioning);
        claim(KEY);

        cluster.put(3, KEY, "new;".getBytes(UTF_8));

        assertThat(content(KEY)).isEqualTo("new;");
        assertThat(content("log.1")).isEqualTo("old;");
    }

    @ParameterizedTest
    @CsvSource({"OFF", "ON"})
    void aDeleteEndsTheMoveOfItsFileAndFindsNone(BucketSettings.Versioning versioning) {
        setVersioning(versioning);
        claim(KEY);

        assertThat(cluster.await(bucket(3).deleteAsync(KEY, DeleteOptions.defaults())))
                .isFalse();
        assertThat(content("log.1")).isEqualTo("old;");
    }

    @Test
    void theRemovalOfAVersionEndsItsMoveAndUncoversNoOlderOne() {
        setVersioning(BucketSettings.Versioning.ON);
        cluster.put(1, KEY, "older;".getBytes(UTF_8));
        VersionId source = claim(KEY).source();

        cluster.await(bucket(3).versions().deleteAsync(KEY, source, DeleteOptions.defaults()));

        assertThat(cluster.await(bucket(3).findAsync(KEY))).isEmpty();
        assertThat(content("log.1")).isEqualTo("old;");
    }

    @Test
    void aRepeatedPutPassesTheQuotaThatItHasFilled() {
        setVersioning(BucketSettings.Versioning.ON);
        cluster.await(cluster.node(1).cluster.quotas().setAsync(VirtualCluster.BUCKET, Quota.NONE.withBytes(10)));
        PutOptions options = PutOptions.defaults().withVersion(VersionId.notBefore(cluster.millis(), 1));
        FileInfo first = cluster.await(cluster.putLater(1, KEY, new byte[8], options));

        assertThat(cluster.await(cluster.putLater(1, KEY, new byte[8], options)).version())
                .isEqualTo(first.version());
        assertThat(cluster.failureOf(cluster.putLater(1, KEY, new byte[8]))).isInstanceOf(ForbiddenException.class);
    }

    @Test
    void aPatchKeepsTheNotesThatWereSetAfterItsRead() {
        FileInfo read = cluster.put(1, KEY, "start;".getBytes(UTF_8));
        cluster.await(bucket(2).annotateAsync(KEY, Optional.empty(), BusyFileTest::counted));

        PutOptions patch = MoveClaim.ifUnchanged(PutOptions.defaults().withInheritance(), read);
        cluster.await(cluster.putLater(1, KEY, "START;".getBytes(UTF_8), patch));

        assertThat(head().notes().pairs()).containsEntry("count", "I");
    }
}
