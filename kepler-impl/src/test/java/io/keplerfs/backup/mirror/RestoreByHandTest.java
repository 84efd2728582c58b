package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.awaitLaterThan;
import static io.keplerfs.backup.mirror.TwoSites.keys;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static io.keplerfs.backup.mirror.TwoSites.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.backup.recovery.ClientDeletes;
import io.keplerfs.restore.InnerCopy;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks what a restore tells the person who runs it: its progress, and the time that brings deleted files back. */
class RestoreByHandTest {
    private static final RestoreOptions BY_HAND = RestoreOptions.defaults().withRequireFiles(true);
    private static KeplerNode node;

    private final TwoSites two = new TwoSites(node.cluster());
    private final String live = two.source.name();
    private final String spare = newName();
    private final ManualMirror mirror = ManualMirror.start(two.cluster, live, two.site, two.link(), two.wrappingKeys);

    RestoreByHandTest() throws IOException {
        mirror.send(List.of());
    }

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private void write(String... keys) throws IOException {
        for (String key : keys) {
            put(two.source, key, key);
            send(key);
        }
    }

    private void delete(String... keys) throws IOException {
        for (String key : keys) {
            two.source.delete(key);
            send(key);
        }
    }

    private void send(String key) throws IOException {
        mirror.send(List.of(key));
        awaitLaterThan(Instant.now().plusMillis(1));
    }

    private static Instant firstTimeIn(String advice) {
        Matcher time = Pattern.compile("--to (\\S+) brings back").matcher(advice);
        assertThat(time.find()).as(advice).isTrue();
        return Instant.parse(time.group(1));
    }

    /** Returns the files that the advice of a refused restore brings back. */
    private List<String> followAdvice(RestoreOptions options) throws IOException {
        Throwable refusal = catchThrowable(() -> two.restore(spare, options));
        assertThat(refusal).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> two.cluster.bucketInfo(spare)).isInstanceOf(NotFoundException.class);
        assertThat(two.restore(spare, options.withTime(firstTimeIn(refusal.toString())))
                        .isClean())
                .as("%s", two.findings)
                .isTrue();
        return keys(two.cluster.bucket(spare));
    }

    private List<String> warningsOf(String bucket, RestoreOptions options) throws IOException {
        List<String> warnings = new ArrayList<>();
        InnerCopy copy = (InnerCopy) two.copyOf(bucket);
        assertThat(copy.restoreWithAdvice(options, finding -> {}, warnings::add)
                        .report()
                        .isClean())
                .isTrue();
        return warnings;
    }

    @Test
    void theNamedTimeIsThatOfTheLastStateAndNotOfAnOldDelete() throws IOException {
        write("old");
        delete("old");
        write("a", "b", "c");
        delete("a", "b", "c");
        assertThat(followAdvice(BY_HAND)).containsExactly("a", "b", "c");
    }

    @Test
    void aWriteAmongTheDeletesDoesNotHideTheOtherFiles() throws IOException {
        write("a", "b", "c");
        delete("a", "b", "c");
        write("late");
        delete("late");
        assertThat(followAdvice(BY_HAND)).containsExactly("a", "b", "c");
    }

    @Test
    void aTimeAfterTheDeletesIsNoSuccess() throws IOException {
        write("a", "b");
        delete("a", "b");
        Instant empty = Instant.now();
        awaitLaterThan(empty);
        write("later");
        assertThat(followAdvice(BY_HAND.withTime(empty))).containsExactly("a", "b");
    }

    @Test
    void aTimeBeforeTheWritesOfDeletedFilesIsNoSuccess() throws IOException {
        Instant empty = Instant.now();
        awaitLaterThan(empty);
        write("a");
        delete("a");
        assertThat(followAdvice(BY_HAND.withTime(empty))).containsExactly("a");
    }

    @Test
    void aDeletedFolderGetsATimeToo() throws IOException {
        write("a/1", "a/2", "b");
        delete("a/1", "a/2");
        assertThat(followAdvice(BY_HAND.withPrefix("a/"))).containsExactly("a/1", "a/2");
    }

    @Test
    void aBucketThatNeverHadFilesIsRestored() throws IOException {
        assertThat(warningsOf(spare, BY_HAND)).isEmpty();
    }

    @Test
    void aProgramThatRequiresNoFilesOnlyGetsAWarning() throws IOException {
        write("a");
        delete("a");
        assertThat(warningsOf(spare, RestoreOptions.defaults()))
                .singleElement()
                .asString()
                .contains("brings back 1 file");
    }

    @Test
    void aRemovedBucketOfWhichOnlySomeDeletesWereSentGetsATime() throws IOException {
        write("a", "b", "c");
        delete("a", "b");
        two.source.delete("c");
        two.cluster.deleteBucket(live);

        List<String> warnings = warningsOf(live, RestoreOptions.defaults());

        assertThat(warnings).singleElement().asString().contains("this cluster has deleted");
        two.restore(live, BY_HAND.withTime(firstTimeIn(warnings.get(0))));
        assertThat(keys(two.cluster.bucket(live))).containsExactly("a", "b", "c");
    }

    @Test
    void progressHasItsTotalFromTheStartAndMovesWithinALargeFile() throws IOException {
        write("deleted");
        delete("deleted");
        two.source.put("large", new byte[3 << 20]);
        send("large");
        List<BackupProgress> heard = new ArrayList<>();

        two.copyOf(spare).withProgress(heard::add).restore(BY_HAND.withTime(Instant.now()), finding -> {});

        assertThat(heard).allSatisfy(one -> assertThat(one.totalFiles()).hasValue(1));
        assertThat(heard).extracting(BackupProgress::movedBytes).isSorted().endsWith(3L << 20);
        assertThat(heard).anyMatch(one -> one.doneFiles() == 0 && one.movedBytes() > 0);
    }

    @Test
    void aDeleteDuringTheRestoreIsKnownToo() throws IOException {
        write("later");
        ClientDeletes deletes =
                new ClientDeletes(two.source, Instant.now(), two.link().clock());
        assertThat(deletes.of("first")).isEqualTo(ClientDeletes.Answer.NEVER_DELETED);

        delete("later");
        two.nanos.addAndGet(Duration.ofSeconds(1).toNanos());

        assertThat(deletes.of("later")).isEqualTo(ClientDeletes.Answer.DELETED);
        assertThat(deletes.of("other")).isEqualTo(ClientDeletes.Answer.NEVER_DELETED);
    }

    @Test
    void aBucketThatIsOlderThanItsFeedMayHaveLostAnyFileToAClient() throws IOException {
        write("deleted");
        delete("deleted");
        Instant now = Instant.now();
        ClientDeletes young = new ClientDeletes(two.source, now, two.link().clock());
        ClientDeletes old = new ClientDeletes(
                two.source, now.minus(Duration.ofDays(7)), two.link().clock());

        assertThat(young.of("deleted")).isEqualTo(ClientDeletes.Answer.DELETED);
        assertThat(young.of("other")).isEqualTo(ClientDeletes.Answer.NEVER_DELETED);
        assertThat(old.of("other")).isEqualTo(ClientDeletes.Answer.UNKNOWN);
    }
}
