package io.keplerfs.folder;

import static io.keplerfs.folder.FileResult.Action.DELETED;
import static io.keplerfs.folder.FileResult.Action.SKIPPED;
import static io.keplerfs.folder.FileResult.Action.TRANSFERRED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.Hold;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What each call of a folder does on an embedded node. */
class FolderTest extends FolderCase {
    private static final String LARGE = "x".repeat(FolderUpload.IN_MEMORY_BYTES + 1);

    @Test
    void aTreeComesBackWithItsBytesAndTimes() throws IOException {
        Path source = write(work.resolve("source"), "a.txt", "a/b/c.html", "a-b", "a0");
        Files.writeString(source.resolve("large.pdf"), LARGE);
        Files.writeString(source.resolve("empty"), "");
        Files.setLastModifiedTime(source.resolve("a0"), FileTime.fromMillis(1_000_000));
        store("topmost");

        FolderReport up = folder.upload(source);
        FolderReport down = folder.download(work.resolve("new/copy"));

        assertThat(up)
                .isEqualTo(new FolderReport(6, LARGE.length() + 20, 0, 0, 0, 0, List.of()))
                .isEqualTo(down);
        assertThat(contents(work.resolve("new/copy"))).isEqualTo(contents(source));
        assertThat(Files.getLastModifiedTime(work.resolve("new/copy/a0")).toMillis())
                .isEqualTo(1_000_000);
        assertThat(bucket.stream("top/").map(FileInfo::contentType))
                .contains("text/plain", "text/html", "application/pdf", FileInfo.DEFAULT_CONTENT_TYPE);
    }

    @Test
    void transfersOfAWholeBucketLeaveOutTheLocksOfItsFileSystem() throws IOException {
        store(".kepler-nio/locks/held", "a", "b/.kepler-nio/c");
        Folder whole = Folder.of(bucket);
        Folder copy = Folder.of(newBucket());

        whole.syncTo(work);
        whole.copyTo(copy);
        assertThat(contents(work)).isEqualTo(contents(copy)).containsOnlyKeys("a", "b/.kepler-nio/c");

        copy.syncTo(whole, DELETE);
        whole.syncFrom(write(work, ".kepler-nio/locks/stale"), DELETE);
        assertThat(keys()).containsExactly(".kepler-nio/locks/held", "a", "b/.kepler-nio/c");

        whole.delete();
        assertThat(keys()).isEmpty();
    }

    @Test
    void progressRisesToTheTotalsOfTheTree() throws IOException {
        Files.writeString(write(work, "a", "b/c", "left.out").resolve("large"), LARGE);
        List<FolderProgress> steps = new ArrayList<>();

        folder.upload(work, FolderOptions.defaults().withExclude("*.out").withProgress(steps::add));

        long bytes = LARGE.length() + 4L;
        assertThat(steps)
                .startsWith(new FolderProgress(0, 3, 0, bytes))
                .endsWith(new FolderProgress(3, 3, bytes, bytes));
        assertThat(steps.stream().map(FolderProgress::doneBytes).toList()).isSorted();
    }

    @Test
    void aSecondSyncWritesNothingInAnyDirection() throws IOException {
        Path source = write(work.resolve("source"), "a.txt", "a/b", "a-b/c", "a0");
        Files.writeString(source.resolve("large"), LARGE);
        Path copy = work.resolve("copy");
        Folder mirror = Folder.of(newBucket());
        folder.syncFrom(source);
        store("top/put-by-hand");
        folder.syncTo(copy);
        folder.syncTo(source);
        folder.syncTo(mirror);

        List<FolderReport> again = List.of(
                folder.syncFrom(source, DELETE),
                folder.syncTo(copy, DELETE),
                folder.syncFrom(copy, DELETE),
                folder.syncTo(source, DELETE),
                folder.syncTo(mirror, DELETE),
                mirror.syncTo(copy, DELETE));

        assertThat(again).containsOnly(new FolderReport(0, 0, 6, 0, 0, 0, List.of()));
    }

    @Test
    void aChangeThatKeepsSizeAndTimeIsNoticedUnlessTimesAreTrusted() throws IOException {
        Path file = write(work.resolve("source"), "a").resolve("a");
        Path copy = work.resolve("copy");
        Folder mirror = Folder.of(newBucket());
        FileTime time = Files.getLastModifiedTime(file);
        folder.syncFrom(file.getParent());
        folder.syncTo(copy);
        folder.syncTo(mirror);
        Files.setLastModifiedTime(Files.writeString(file, "b"), time);

        assertThat(folder.syncFrom(file.getParent(), heard.withTimesTrusted()).transferred())
                .isZero();
        folder.syncFrom(file.getParent());
        folder.syncTo(copy);
        folder.syncTo(mirror);

        assertThat(contents(copy)).containsExactly(entry("a", "b")).isEqualTo(contents(mirror));
    }

    @Test
    void aFileWithoutAHashIsComparedByItsBytes() throws IOException {
        write(work, "same", "other");
        bucket.put("top/same", "same".getBytes(UTF_8));
        bucket.put("top/other", "OTHER".getBytes(UTF_8));

        folder.syncFrom(work, heard);

        assertThat(namesOf(TRANSFERRED)).containsExactly("other");
    }

    @Test
    void aChangeThatKeepsSizeAndTimeIsNoticedInADownloadedFile() throws IOException {
        store("top/a");
        folder.syncTo(work);
        FileTime time = Files.getLastModifiedTime(work.resolve("a"));
        Files.setLastModifiedTime(Files.writeString(work.resolve("a"), "TOP/A"), time);

        folder.syncFrom(work);

        assertThat(contents(folder)).containsExactly(entry("a", "TOP/A"));
    }

    @Test
    void aSyncCarriesTypeMetadataNotesAndTime() throws IOException {
        Path source = write(work.resolve("source"), "a");
        Path copy = work.resolve("copy");
        Folder mirror = Folder.of(newBucket());
        PutOptions typed = PutOptions.defaults().withContentType("text/csv");
        for (PutOptions put : List.of(PutOptions.defaults(), typed, typed.withMetadata("by", "ada"))) {
            assertThat(folder.syncFrom(source, heard.withPuts(put)).transferred())
                    .isOne();
            assertThat(folder.syncTo(mirror).transferred()).isOne();
        }
        bucket.annotate("top/a", Optional.empty(), notes -> notes.with("state", "checked"));
        assertThat(folder.syncTo(mirror).transferred()).isOne();
        folder.syncTo(copy);
        Files.setLastModifiedTime(source.resolve("a"), FileTime.fromMillis(1_000_000));

        assertThat(folder.syncFrom(source).unchanged()).isOne();
        assertThat(folder.syncTo(copy).unchanged()).isOne();

        assertThat(Files.getLastModifiedTime(copy.resolve("a")).toMillis()).isEqualTo(1_000_000);
        assertThat(bucket.find("top/a").orElseThrow().metadata()).containsEntry("by", "ada");
    }

    @Test
    void aCallAboveTheLimitOfDeletesChangesNothing() throws IOException {
        store("top/a", "top/b", "other/c");
        write(work, "d", "e");
        FolderOptions one = DELETE.withMaxDelete(1);

        assertThatThrownBy(() -> folder.syncFrom(work, one)).isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> folder.syncTo(work, one)).isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> Folder.of(bucket, "other").syncTo(folder, one))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> folder.purge(one)).isInstanceOf(PreconditionFailedException.class);

        assertThat(keys()).containsExactly("other/c", "top/a", "top/b");
        assertThat(contents(work)).containsOnlyKeys("d", "e");
        assertThat(folder.delete(List.of("none", "a"), one).deleted()).isOne();
    }

    @Test
    void aSourceWithoutFilesEmptiesATargetOnlyOnRequest() throws IOException {
        store("top/a", "top/b");
        Path unmounted =
                Files.createDirectories(work.resolve("unmounted/lost+found")).getParent();
        Path copy = write(work.resolve("copy"), "c");
        Folder empty = Folder.of(newBucket());

        assertThatThrownBy(() -> folder.syncFrom(unmounted, DELETE))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("would delete 2 files, because its source has no file");
        assertThatThrownBy(() -> empty.syncTo(folder, DELETE)).isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> empty.syncTo(copy, DELETE)).isInstanceOf(PreconditionFailedException.class);
        assertThat(folder.syncFrom(unmounted, DELETE.withDryRun()).deleted()).isEqualTo(2);
        assertThat(keys()).hasSize(2);
        assertThat(contents(copy)).containsOnlyKeys("c");

        assertThat(folder.syncFrom(unmounted, DELETE.withMaxDelete(2)).deleted())
                .isEqualTo(2);
        assertThat(empty.syncTo(copy, DELETE.withConfirmation(risk -> true)).deleted())
                .isOne();
        assertThat(folder.syncFrom(unmounted, DELETE).deleted()).isZero();
    }

    @Test
    void noClobberKeepsALocalFileThatAppearsMeanwhile() throws IOException {
        store("top/a", "top/b");

        disturbed("open", key -> write(work, "a"))
                .download(work, heard.withNoClobber().withParallelism(1).withInclude("a"));

        assertThat(namesOf(SKIPPED)).containsExactly("a");
        assertThat(contents(work)).containsExactly(entry("a", "a"));
    }

    @Test
    void deleteSparesWhatIsExcludedOrNotIncluded() throws IOException {
        Path source = write(work.resolve("source"), "kept.txt");
        Path copy = write(work.resolve("copy"), "gone/deep/b.txt", "cache/b.txt", "b.log");
        store("top/gone.txt", "top/cache/a.txt", "top/a.log", "topmost.txt");
        FolderOptions options = DELETE.withInclude("*.txt").withExclude("cache/");

        folder.syncFrom(source, options);
        folder.syncTo(copy, options);

        assertThat(keys()).containsExactly("top/a.log", "top/cache/a.txt", "top/kept.txt", "topmost.txt");
        assertThat(contents(copy)).containsOnlyKeys("kept.txt", "cache/b.txt", "b.log");
        assertThat(copy.resolve("gone")).doesNotExist();
    }

    @Test
    void aSyncWithDeleteTurnsFilesIntoDirectoriesAndBack() throws IOException {
        write(work, "a", "b/c");
        Files.createDirectory(work.resolve("d"));
        store("top/a/x", "top/b", "top/d");

        assertThat(folder.syncTo(work, DELETE.withDryRun()).transferred()).isEqualTo(3);
        folder.syncTo(work, DELETE);

        assertThat(contents(work)).isEqualTo(contents(folder));
    }

    @Test
    void aMissingSourceDeletesNothing() throws IOException {
        store("top/a");
        write(work, "b");
        Folder mistyped = Folder.of(bucket, "tpo");

        assertThatThrownBy(() -> folder.syncFrom(work.resolve("none"), DELETE)).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> folder.syncFrom(work.resolve("b"), DELETE)).hasMessageContaining("no directory");
        assertThatThrownBy(() -> mistyped.syncTo(work, DELETE)).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> mistyped.syncTo(folder, DELETE)).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> Folder.of(cluster.bucket("none")).syncTo(work, DELETE))
                .isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> Folder.of(cluster.bucket("none")).upload(work)).isInstanceOf(NotFoundException.class);

        assertThat(keys()).containsExactly("top/a");
        assertThat(contents(work)).containsOnlyKeys("b");
    }

    @Test
    void aDryRunTellsAllAndChangesNothing() throws IOException {
        store("top/stored/a");
        write(work, "local/b");
        FolderOptions dry = heard.withDryRun();

        folder.syncFrom(work, dry.withDelete());
        folder.syncTo(work, dry.withDelete());
        folder.download(work.resolve("new"), dry);
        folder.moveTo(Folder.of(bucket, "other"), dry);
        folder.delete(dry);
        folder.delete(List.of("stored/a"), dry);
        folder.purge(dry);

        assertThat(namesOf(TRANSFERRED)).containsExactly("local/b", "stored/a", "stored/a", "stored/a");
        assertThat(namesOf(DELETED)).containsExactly("local/b", "stored/a", "stored/a", "stored/a", "stored/a");
        assertThat(keys()).containsExactly("top/stored/a");
        assertThat(work.toFile().list()).containsExactly("local");
        assertThat(contents(work)).containsOnlyKeys("local/b");
    }

    @Test
    void aMoveToAnotherBucketKeepsWhatMayNotReplaceItsTarget() throws IOException {
        store("top/a", "top/b//c", "top/taken");
        bucket.put("top/", new byte[0]);
        Folder target = Folder.of(newBucket());
        target.bucket().put("taken", "old".getBytes(UTF_8));

        folder.moveTo(target, heard.withPuts(PutOptions.ifAbsent()));

        assertThat(contents(target))
                .containsExactly(entry("a", "top/a"), entry("b//c", "top/b//c"), entry("taken", "old"));
        assertThat(keys()).containsExactly("top/taken");
        assertThat(namesOf(SKIPPED)).containsExactly("taken");
    }

    @Test
    void aMoveDeletesOnlyTheVersionThatItHasCopied() throws IOException {
        store("top/a", "top/b");
        Folder racing = disturbed("delete", key -> {
            if (key.equals("top/a")) {
                bucket.put(key, "newer".getBytes(UTF_8));
            }
        });

        assertThat(failedNames(() -> racing.moveTo(Folder.of(bucket, "to")))).containsExactly("a");

        assertThat(contents(Folder.of(bucket)))
                .containsExactly(entry("to/a", "top/a"), entry("to/b", "top/b"), entry("top/a", "newer"));
    }

    @Test
    void aTargetInsideTheSourceIsNoPartOfIt() throws IOException {
        store("top/a", "top/z");
        Folder inner = Folder.of(bucket, "top/old");

        folder.copyTo(inner);
        folder.moveTo(inner);

        assertThat(contents(folder)).containsExactly(entry("old/a", "top/a"), entry("old/z", "top/z"));
        assertThatThrownBy(() -> folder.moveTo(Folder.of(bucket, "top/"))).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aSourceInsideTheTargetIsNeitherOverwrittenNorDeleted() throws IOException {
        store("top/in/a", "top/extra");
        Folder inner = Folder.of(bucket, "top/in");
        inner.syncTo(folder, DELETE);
        assertThat(keys()).containsExactly("top/a", "top/in/a");
        store("top/in/in/a");

        assertThat(failedNames(() -> inner.moveTo(folder))).containsExactly("in/a");

        assertThat(contents(folder)).containsExactly(entry("a", "top/in/a"), entry("in/in/a", "top/in/in/a"));
    }

    @Test
    void aDeleteTakesAListOrAllBelowThePrefix() throws IOException {
        store("top", "top/", "top/a", "top/b/c", "topmost");

        assertThat(folder.delete(List.of("a", "none"))).isEqualTo(new FolderReport(0, 0, 1, 1, 0, 0, List.of()));
        assertThat(folder.delete().deleted()).isEqualTo(2);

        assertThat(keys()).containsExactly("top", "topmost");
    }

    @Test
    @Tag("long")
    void aPurgedBucketCanBeDeleted() throws IOException {
        store("unversioned", "long");
        cluster.changeBucket(bucket.name(), settings -> settings.withVersioning(Versioning.ON));
        for (int version = 0; version < 105; version++) {
            store("long");
        }
        bucket.delete("long");
        bucket.beginParts("unfinished", PutOptions.defaults());

        assertThat(Folder.of(bucket).purge().deleted()).isEqualTo(109);

        assertThat(bucket.partUploads().list("")).isEmpty();
        cluster.deleteBucket(bucket.name());
    }

    @Test
    void heldVersionsNeitherStopAPurgeNorComeBack() throws IOException {
        cluster.changeBucket(
                bucket.name(),
                unused -> BucketSettings.DEFAULTS.withVersioning(Versioning.ON).withHolds());
        PutOptions held = PutOptions.defaults().withNotes(Notes.NONE.withHold(Hold.NONE.withLegal(true)));
        for (int version = 0; version <= FolderRun.MOST_REFUSALS_IN_A_ROW; version++) {
            bucket.put("top/held", new byte[1], held);
        }
        bucket.delete("top/held");
        store("top/later");

        FolderException failure = incomplete(() -> folder.purge(heard.withParallelism(1)));

        assertThat(failure.stoppedEarly()).isFalse();
        assertThat(namesOf(DELETED)).containsExactly("later");
        assertThat(keys()).isEmpty();
        assertThat(bucket.versions().list("")).filteredOn(FileVersion::marker).hasSize(1);
    }

    @Test
    void aLargeFileThatChangesOnItsWayIsNotStored() throws IOException {
        Path file = Files.writeString(work.resolve("large"), LARGE);

        FolderException failure = incomplete(() ->
                disturbed("put", key -> Files.writeString(file, "y" + LARGE)).upload(work));

        assertThat(failure).hasMessageContaining("changed while it was sent");
        assertThat(keys()).isEmpty();
    }
}
