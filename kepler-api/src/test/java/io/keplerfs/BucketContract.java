package io.keplerfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What every bucket does, embedded or remote. */
public abstract class BucketContract extends VersionsContract {
    private static final Duration TEN_SECONDS = Duration.ofSeconds(10);
    private static final byte[] OLD = {1, 2, 3};

    private static final AtomicInteger BUCKETS = new AtomicInteger();

    private final byte[] large = new byte[200_000];

    @TempDir
    private Path directory;

    private Bucket bucket;

    @BeforeEach
    void createBucket() throws IOException {
        new Random(5).nextBytes(large);
        bucket = cluster().createBucket("verbs-" + BUCKETS.incrementAndGet());
    }

    @Test
    void aSmallFileIsReadIntoMemory() throws Exception {
        bucket.put("empty", new byte[0]);
        bucket.put("small", OLD);
        bucket.put("large", large);

        assertThat(bucket.get("empty")).isEmpty();
        assertThat(bucket.get("small")).isEqualTo(OLD);
        assertThat(bucket.get("large")).isEqualTo(large);
        assertThat(bucket.getAsync("small")).succeedsWithin(TEN_SECONDS).isEqualTo(OLD);
        assertThat(bucket.getAsync("large")).succeedsWithin(TEN_SECONDS).isEqualTo(large);
    }

    @Test
    @Tag("long")
    void aLargeFileIsNotReadIntoMemory() throws Exception {
        bucket.put("movie", zeros(Bucket.MAX_GET_BYTES + 1L));

        assertThatThrownBy(() -> bucket.get("movie"))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("67108865 bytes")
                .hasMessageContaining("open(key)");
        assertThat(bucket.getAsync("movie"))
                .failsWithin(TEN_SECONDS)
                .withThrowableThat()
                .withCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aRepeatedMoveLeavesALaterSource() throws Exception {
        for (PutOptions kind :
                List.of(PutOptions.defaults(), PutOptions.defaults().withContentType("x/y"))) {
            bucket.put("in", new byte[] {1});
            VersionId id = bucket.move("in", "out", kind).version();
            assertThat(bucket.move("in", "out", kind.retryOf(id)).version()).isEqualTo(id);
            bucket.put("in", new byte[] {2});

            for (PutOptions again : List.of(kind.retryOf(id), kind.withVersion(id))) {
                catchThrowable(() -> bucket.move("in", "out", again));

                assertThat(bucket.get("in")).containsExactly(2);
                assertThat(bucket.get("out")).containsExactly(1);
            }
        }
    }

    @Test
    void aRepeatedMoveDeletesOnlyASourceThatIsLikeItsCopy() throws Exception {
        PutOptions typed = PutOptions.defaults().withContentType("x/y");
        bucket.put("in", OLD);
        PutOptions retry = typed.retryOf(bucket.copy("in", "out", typed).version());
        bucket.annotate("in", Optional.empty(), notes -> notes.with("reviewed", "yes"));

        assertThatThrownBy(() -> bucket.move("in", "out", retry)).isInstanceOf(PreconditionFailedException.class);

        bucket.annotate("in", Optional.empty(), notes -> notes.without("reviewed"));
        bucket.move("in", "out", retry);
        assertThat(bucket.exists("in")).isFalse();
    }

    @Test
    void aRepeatedMoveLeavesASourceThatHasLostANoteOrHasAnotherTag() throws Exception {
        PutOptions typed = PutOptions.defaults().withContentType("x/y");
        Notes first = Notes.NONE.withTag("first").with("reviewed", "yes").with("s3.tags", "{\"a\":\"b\"}");
        for (Notes later : List.of(
                first.without("reviewed"), first.without("s3.tags"), first.withTag("later"), first.withTag(""))) {
            bucket.put("in", OLD, PutOptions.defaults().withNotes(first));
            PutOptions retry = typed.retryOf(bucket.copy("in", "out", typed).version());
            bucket.annotate("in", Optional.empty(), notes -> later);

            assertThatThrownBy(() -> bucket.move("in", "out", retry), "a move after %s", later)
                    .isInstanceOf(PreconditionFailedException.class);

            bucket.annotate("in", Optional.empty(), notes -> first);
            bucket.move("in", "out", retry);
            assertThat(bucket.exists("in")).isFalse();
        }
    }

    @Test
    void aMoveWithAnOldFencingTokenLeavesItsSource() throws Exception {
        bucket.put("held", OLD, PutOptions.defaults().withFencingToken(2));

        assertThatThrownBy(
                        () -> bucket.move("held", "old", PutOptions.defaults().withFencingToken(1)))
                .isInstanceOf(PreconditionFailedException.class);

        assertThat(bucket.exists("held")).isTrue();
        bucket.move("held", "old", PutOptions.defaults().withFencingToken(2));
        assertThat(bucket.exists("held")).isFalse();
    }

    @Test
    void aMoveLeavesASourceWhoseNotesHaveChangedSinceItsCopy() throws Exception {
        FileInfo copied = bucket.put("a", OLD);
        FileInfo changed = bucket.annotate("a", Optional.empty(), notes -> notes.with("reviewed", "yes"));

        assertThat(PartialMove.deleteSource(bucket, copied, DeleteOptions.defaults()))
                .isPresent();

        assertThat(PartialMove.deleteSource(bucket, changed, DeleteOptions.defaults()))
                .isEmpty();
        assertThat(bucket.exists("a")).isFalse();
    }

    @Test
    void aMoveTakesAllOfAFileToItsNewKey() throws Exception {
        bucket.put("a", large, PutOptions.defaults().withContentType("x/y").withMetadata("by", "ada"));
        bucket.put("taken", OLD);

        assertThatThrownBy(() -> bucket.move("a", "taken", PutOptions.ifAbsent()))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> bucket.move("none", "b")).isInstanceOf(NotFoundException.class);
        bucket.move("a", "a");
        assertThat(bucket.exists("a")).isTrue();
        FileInfo moved = bucket.move("a", "b");

        assertThat(bucket.exists("a")).isFalse();
        assertThat(bucket.get("b")).isEqualTo(large);
        assertThat(moved.contentType()).isEqualTo("x/y");
        assertThat(moved.metadata()).containsEntry("by", "ada");
    }

    @Test
    void aListingIsAStream() throws Exception {
        for (String key : new String[] {"a/2", "b", "a/1", "a/3"}) {
            bucket.put(key, OLD);
        }

        assertThat(bucket.stream("b").map(FileInfo::key)).containsExactly("b");
        assertThat(bucket.stream(ListOptions.prefix("a/").withPageSize(2)).map(FileInfo::key))
                .containsExactly("a/1", "a/2", "a/3");
    }

    @Test
    void aLocalFileWithoutATypeGetsThatOfItsKeyOrElseOfItsName() throws Exception {
        Path file = Files.write(directory.resolve("q3.PDF"), OLD);
        PutOptions untyped = PutOptions.defaults().withContentType(FileInfo.DEFAULT_CONTENT_TYPE);

        assertThat(bucket.put("index.html", file).contentType()).isEqualTo("text/html");
        assertThat(bucket.put("a.html/latest", file).contentType()).isEqualTo("application/pdf");
        assertThat(bucket.put("index.html", file, untyped).contentType()).isEqualTo(FileInfo.DEFAULT_CONTENT_TYPE);
        assertThat(bucket.partUploads()
                        .resume("a.png", file, PutOptions.defaults())
                        .contentType())
                .isEqualTo("image/png");
    }

    @Test
    void aMissingFileIsNotFound() {
        assertThatThrownBy(() -> bucket.get("none")).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> bucket.open("none")).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> bucket.head("none", GetOptions.defaults())).isInstanceOf(NotFoundException.class);
        assertThat(bucket.getAsync("none"))
                .failsWithin(TEN_SECONDS)
                .withThrowableThat()
                .withCauseInstanceOf(NotFoundException.class);
    }

    /** The stages of a future wrap a failure into a CompletionException. Callbacks of the application must not see it. */
    @Test
    void aCallbackGetsTheTypeOfTheOutcome() {
        Stream.of(
                        bucket.getAsync("none"),
                        bucket.headAsync("none", GetOptions.defaults()),
                        bucket.snapshotAsync("none", GetOptions.defaults()),
                        cluster().deleteBucketAsync("no-such-bucket"))
                .forEach(call -> assertThat(call.handle((result, failure) -> (Object) failure))
                        .succeedsWithin(TEN_SECONDS)
                        .isInstanceOf(NotFoundException.class));
    }

    @Test
    void findTellsWhatIsKnownOfAFile() throws Exception {
        FileInfo written = bucket.put("k", OLD);

        assertThat(bucket.find("k")).contains(written.withReceipt(null));
        assertThat(bucket.findAsync("k")).succeedsWithin(TEN_SECONDS).isEqualTo(bucket.find("k"));
        assertThat(bucket.find("none")).isEmpty();
        assertThat(bucket.findAsync("none")).succeedsWithin(TEN_SECONDS).isEqualTo(Optional.empty());
        assertThat(cluster().bucket("no-such-bucket").find("k")).isEmpty();
        assertThatThrownBy(() -> bucket.find("")).isInstanceOf(InvalidRequestException.class);
        assertThat(bucket.findAsync(""))
                .failsWithin(TEN_SECONDS)
                .withThrowableThat()
                .withCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aStreamKnowsWhichVersionItReads() throws Exception {
        FileInfo written = bucket.put("k", large);

        try (FileStream content = bucket.open("k")) {
            assertThat(content.info()).isEqualTo(written.withReceipt(null));
            assertThat(content.readAllBytes()).isEqualTo(large);
        }
    }

    @Test
    void aStreamSkipsAndCopiesAnyPart() throws Exception {
        bucket.put("k", large);
        int end = large.length;

        try (FileStream content = bucket.open("k")) {
            assertThat(content.read()).isEqualTo(large[0] & 0xff);
            content.skipNBytes(end - 21);
            ByteArrayOutputStream rest = new ByteArrayOutputStream();
            assertThat(content.transferTo(rest)).isEqualTo(20);
            assertThat(rest.toByteArray()).isEqualTo(Arrays.copyOfRange(large, end - 20, end));
            assertThat(content.skip(5)).isZero();
        }
    }

    @Test
    void aClosedStreamCannotBeRead() throws Exception {
        bucket.put("small", OLD);
        bucket.put("large", large);

        for (String key : List.of("small", "large")) {
            FileStream stream = bucket.open(key);
            stream.read();
            stream.close();
            assertThatThrownBy(stream::read).isInstanceOf(IOException.class).hasMessageContaining("closed");
        }
    }

    @Test
    @Tag("long")
    void manyAsyncPutsOfArraysWaitForTheirTurn() {
        byte[] content = Arrays.copyOf(large, 70_000);

        List<CompletableFuture<FileInfo>> puts = IntStream.range(0, 200)
                .mapToObj(i -> bucket.putAsync("file-" + i, content, PutOptions.defaults()))
                .toList();

        assertThat(puts).allSatisfy(put -> assertThat(put).succeedsWithin(Duration.ofMinutes(1)));
    }

    @Test
    void aContentTypeThatIsNoHeaderIsRefused() {
        for (String type : List.of("", "t\u00e4xt", "a\r\nb: c")) {
            assertThatThrownBy(() -> bucket.put("k", OLD, PutOptions.defaults().withContentType(type)))
                    .as(type)
                    .isInstanceOf(InvalidRequestException.class);
        }
    }

    @Test
    void aRangeIsReadWithoutBlocking() throws Exception {
        bucket.put("k", large);
        FileSnapshot file = bucket.snapshot("k", GetOptions.defaults());

        assertThat(file.readAsync(65_000, 2_000))
                .succeedsWithin(TEN_SECONDS)
                .isEqualTo(Arrays.copyOfRange(large, 65_000, 67_000));
        assertThatThrownBy(() -> file.readAsync(199_999, 2)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aFileIsCopiedToALocalOneAndBack() throws Exception {
        Path target = directory.resolve("copy");
        FileInfo written = bucket.put("k", large);

        assertThat(bucket.get("k", target)).isEqualTo(written.withReceipt(null));
        assertThat(target).hasBinaryContent(large);

        List<String> progress = new ArrayList<>();
        bucket.put(
                "again", target, PutOptions.defaults().withProgress((done, total) -> progress.add(done + "/" + total)));
        assertThat(bucket.get("again")).isEqualTo(large);
        assertThat(progress).endsWith("200000/200000").allMatch(line -> line.endsWith("/200000"));
    }

    @Test
    @Tag("long")
    void aLocalFileThatDoesNotTellItsLengthIsReadToItsEnd() throws Exception {
        Path kernel = Path.of("/proc/version");
        assumeThat(kernel).as("a file of the kernel").exists();

        bucket.put("k", kernel);

        assertThat(bucket.get("k")).isEqualTo(Files.readAllBytes(kernel)).isNotEmpty();
    }

    @Test
    void theProgressOfAnArrayHasItsLength() throws Exception {
        List<Long> totals = Collections.synchronizedList(new ArrayList<>());
        PutOptions options = PutOptions.defaults().withProgress((done, total) -> totals.add(total));

        bucket.put("k", large, options);
        assertThat(bucket.putAsync("k", large, options)).succeedsWithin(TEN_SECONDS);

        assertThat(totals).isNotEmpty().containsOnly(200_000L);
    }

    @Test
    void aLocalCopyReplacesTheFileThatIsThere() throws Exception {
        Path target = Files.write(directory.resolve("copy"), OLD);
        bucket.put("k", large);

        bucket.get("k", target);

        assertThat(target).hasBinaryContent(large);
        assertThat(files(directory)).containsExactly(target);
    }

    @Test
    void aLocalFileStaysAsItIsIfThereIsNothingToCopy() throws Exception {
        Path target = Files.write(directory.resolve("copy"), OLD);

        assertThatThrownBy(() -> bucket.get("none", target)).isInstanceOf(NotFoundException.class);

        assertThat(target).hasBinaryContent(OLD);
        assertThat(files(directory)).containsExactly(target);
    }

    @Test
    void aLocalCopyNeedsADirectoryThatCanBeWritten() throws Exception {
        bucket.put("k", large);
        Path absent = directory.resolve("absent");
        Path locked = Files.createDirectory(directory.resolve("locked"));

        assertThatThrownBy(() -> bucket.get("k", absent.resolve("copy")))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("absent")
                .hasMessageContaining("Create it first");
        assertThatThrownBy(() -> bucket.get("k", locked))
                .isInstanceOf(FileSystemException.class)
                .hasMessageContaining("is a directory");
        assertThat(absent).doesNotExist();
        assertThat(locked).isEmptyDirectory();

        assumeThat(locked.getFileSystem().supportedFileAttributeViews()).contains("posix");
        Files.setPosixFilePermissions(locked, PosixFilePermissions.fromString("r-xr-xr-x"));
        assumeThat(Files.isWritable(locked)).as("root writes everywhere").isFalse();
        assertThatThrownBy(() -> bucket.get("k", locked.resolve("copy"))).isInstanceOf(FileSystemException.class);
        assertThat(locked).isEmptyDirectory();
    }

    @Test
    void aLocalFileThatCannotBeReadIsNotPut() throws Exception {
        assertThatThrownBy(() -> bucket.put("k", directory.resolve("none"))).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> bucket.put("k", directory))
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(KeplerException.class);

        assertThat(bucket.find("k")).isEmpty();
    }

    @Test
    void everyFileIsListedAcrossPages() throws Exception {
        for (String key : List.of("a", "b/1", "b/2", "b/3", "c")) {
            bucket.put(key, OLD);
        }
        ListOptions two = ListOptions.prefix("").withPageSize(2);

        assertThat(bucket.list("")).extracting(FileInfo::key).containsExactly("a", "b/1", "b/2", "b/3", "c");
        assertThat(bucket.list("b/")).extracting(FileInfo::key).containsExactly("b/1", "b/2", "b/3");
        assertThat(bucket.list(two)).extracting(FileInfo::key).containsExactly("a", "b/1", "b/2", "b/3", "c");
        assertThat(bucket.list(two.withDelimiter("/")))
                .extracting(FileInfo::key)
                .containsExactly("a", "c");
        assertThat(bucket.listPage(two).files()).extracting(FileInfo::key).containsExactly("a", "b/1");
        assertThat(bucket.listPageAsync(two)).succeedsWithin(TEN_SECONDS).isEqualTo(bucket.listPage(two));
        assertThatThrownBy(() ->
                        cluster().bucket("no-such-bucket").list("").iterator().hasNext())
                .isInstanceOf(UncheckedIOException.class)
                .hasCauseInstanceOf(NotFoundException.class);
    }

    private static InputStream zeros(long bytes) {
        byte[] mebibyte = new byte[1 << 20];
        List<InputStream> parts = new ArrayList<>();
        for (long left = bytes; left > 0; left -= mebibyte.length) {
            parts.add(new ByteArrayInputStream(mebibyte, 0, (int) Math.min(left, mebibyte.length)));
        }
        return new SequenceInputStream(Collections.enumeration(parts));
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }
}
