package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What versions, notes, holds and settings do, embedded or remote. */
public abstract class VersionsContract extends ChangesContract {
    private static final AtomicInteger NAMES = new AtomicInteger();
    private static final BucketSettings KEEPING = BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON);
    private static final Instant LATER = Instant.parse("2999-01-02T03:04:05.678Z");
    private static final PutOptions PUT = PutOptions.defaults();
    private static final DeleteOptions DELETE = DeleteOptions.defaults();
    private static final GetOptions GET = GetOptions.defaults();

    private static final Notes SHORT = Notes.NONE.withTag("\"a b\" & \u00fc%").with("Name", " \u20ac\n ");

    /** Far more than fits into a header, and made of what JSON has to escape. */
    private static final Notes LONG = SHORT.with("long", "\u0001,\"".repeat(10_000));

    private Bucket bucket(BucketSettings settings) throws IOException {
        return cluster()
                .bucket(cluster()
                        .createBucket("versions-" + NAMES.incrementAndGet(), settings)
                        .name());
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static byte[] read(FileSnapshot file) throws IOException {
        try (InputStream content = file.stream()) {
            return content.readAllBytes();
        }
    }

    @Test
    void aBucketIsCreatedWithSettingsAndKeepsThem() throws Exception {
        BucketSettings settings = KEEPING.withHolds().withNote("list", "1,".repeat(100_000));
        String name = bucket(settings).name();

        assertThat(cluster().createBucket(name, BucketSettings.DEFAULTS).settings())
                .isEqualTo(settings);
        assertThat(cluster().bucketInfo(name).settings()).isEqualTo(settings);
        assertThat(cluster().buckets()).contains(cluster().bucketInfo(name));
        assertThat(cluster().listBuckets(ListOptions.prefix(name)))
                .contains(cluster().bucketInfo(name));
        assertThatThrownBy(() -> cluster().bucketInfo("never-made")).isInstanceOf(NotFoundException.class);
    }

    @Test
    void settingsChangeOnlyFromWhatTheCallerHasSeen() throws Exception {
        BucketInfo seen = cluster().bucketInfo(bucket(BucketSettings.DEFAULTS).name());

        BucketInfo changed = cluster().replaceSettings(seen, KEEPING);

        assertThat(changed.settings()).isEqualTo(KEEPING);
        assertThatThrownBy(() -> cluster().replaceSettings(seen, KEEPING.withHolds()))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> cluster().replaceSettings(changed, BucketSettings.DEFAULTS))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void changesThatRaceAllSucceed() throws Exception {
        Bucket bucket = bucket(BucketSettings.DEFAULTS);
        bucket.put("file", bytes("x"));

        Stream.of("a", "b", "c", "d")
                .flatMap(name -> Stream.<CompletableFuture<?>>of(
                        cluster().changeBucketAsync(bucket.name(), settings -> settings.withNote(name, "")),
                        bucket.annotateAsync("file", Optional.empty(), notes -> notes.with(name, ""))))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(cluster().bucketInfo(bucket.name()).settings().notes()).hasSize(4);
        assertThat(bucket.head("file", GET).notes().pairs()).hasSize(4);
    }

    @Test
    void versionsAreListedPageByPageWithTheirMarkers() throws Exception {
        Bucket bucket = bucket(KEEPING);
        FileInfo first = bucket.put("a", bytes("1"), PUT.withNotes(SHORT)).withReceipt(null);
        FileInfo second = bucket.put("a", bytes("2")).withReceipt(null);
        bucket.delete("a");
        bucket.put("folder/b", bytes("3"));
        ListOptions two = ListOptions.prefix("").withDelimiter("/").withPageSize(2);

        VersionPage page = bucket.versions().listPage(two, Optional.empty());
        VersionPage rest = bucket.versions().listPage(two.withAfter(page.next().orElseThrow()), page.nextVersion());

        assertThat(page.versions().get(0)).matches(FileVersion::marker).matches(FileVersion::newest);
        assertThat(page.versions().get(1)).isEqualTo(new FileVersion(second, false, false));
        assertThat(rest.versions()).containsExactly(new FileVersion(first, false, false));
        assertThat(rest.commonPrefixes()).containsExactly("folder/");
        assertThat(bucket.versions().list("")).hasSize(4);
    }

    @Test
    void removingAMarkerBringsTheFileBack() throws Exception {
        Bucket bucket = bucket(KEEPING);
        Versions versions = bucket.versions();
        FileInfo file = bucket.put("..", bytes("kept"));
        bucket.delete("..");
        FileVersion marker = versions.find("..", Optional.empty()).orElseThrow();
        VersionId id = marker.file().version();

        assertThatThrownBy(() -> versions.snapshot("..", id, GET)).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> versions.delete("..", id, DELETE.withIfMatch(file.etag())))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(versions.delete("..", id, DELETE)).contains(marker);
        assertThat(versions.delete("..", id, DELETE)).isEmpty();
        assertThat(versions.find("..", Optional.of(id))).isEmpty();
        assertThat(bucket.get("..")).isEqualTo(bytes("kept"));
    }

    @Test
    void aSnapshotIsReadOnAfterItsFileWasReplaced() throws Exception {
        Bucket bucket = bucket(BucketSettings.DEFAULTS);
        bucket.put("file", bytes("before versioning"));
        FileSnapshot unversioned = bucket.snapshot("file", GET);
        cluster().changeBucket(bucket.name(), settings -> KEEPING);
        FileInfo second = bucket.put("file", new byte[200_000]);
        FileSnapshot versioned = bucket.snapshot("file", GET);

        bucket.delete("file");

        assertThat(read(unversioned)).isEqualTo(bytes("before versioning"));
        assertThat(read(versioned)).hasSize(200_000);
        assertThat(bucket.versions().snapshot("file", second.version(), GET).info())
                .isEqualTo(versioned.info())
                .matches(FileInfo::versioned);
        assertThat(read(bucket.versions().snapshot("file", VersionId.NONE, GET)))
                .isEqualTo(bytes("before versioning"));
    }

    @Test
    void notesOfAnyLengthComeBackFromEveryRead() throws Exception {
        Bucket bucket = bucket(BucketSettings.DEFAULTS);
        for (Notes notes : List.of(SHORT, LONG, Notes.NONE)) {
            assertThat(bucket.put("file", bytes("content"), PUT.withNotes(notes))
                            .notes())
                    .isEqualTo(notes);

            assertThat(bucket.head("file", GET).notes()).isEqualTo(notes);
            assertThat(bucket.list("").iterator().next().notes()).isEqualTo(notes);
            try (FileStream file = bucket.open("file")) {
                assertThat(file.info().notes()).isEqualTo(notes);
                assertThat(file.readAllBytes()).isEqualTo(bytes("content"));
            }
        }
        assertThatThrownBy(() -> bucket.put("file", bytes("x"), PUT.withNotes(LONG.with("more", "x".repeat(3000)))))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void notesAtTheEndAreAskedForAfterTheLastByte() throws Exception {
        Bucket bucket = bucket(BucketSettings.DEFAULTS);
        byte[] content = new byte[300_001];
        new Random(1).nextBytes(content);
        ByteArrayInputStream stream = new ByteArrayInputStream(content);

        bucket.put("file", stream, PUT.withNotesAtEnd(() -> LONG.withTag("left " + stream.available())));

        assertThat(bucket.head("file", GET).notes()).isEqualTo(LONG.withTag("left 0"));
        assertThat(bucket.get("file")).isEqualTo(content);
    }

    @Test
    void aPutWhoseNotesFailLeavesNothing() throws Exception {
        Bucket bucket = bucket(BucketSettings.DEFAULTS);
        IllegalStateException wrongHash = new IllegalStateException("wrong hash");
        PutOptions failing = PUT.withNotesAtEnd(() -> {
            throw wrongHash;
        });

        assertThatThrownBy(() -> bucket.put("file", new ByteArrayInputStream(new byte[100_000]), failing))
                .isSameAs(wrongHash);

        assertThat(bucket.find("file")).isEmpty();
    }

    @Test
    void newNotesLeaveTheVersionAsItIs() throws Exception {
        Bucket bucket = bucket(KEEPING);
        FileInfo old = bucket.put("file", bytes("1"), PUT.withNotes(SHORT));
        bucket.put("file", bytes("2"));

        FileInfo changed = bucket.annotate("file", Optional.of(old.version()), notes -> LONG);

        assertThat(changed.version()).isEqualTo(old.version());
        assertThat(bucket.versions().snapshot("file", old.version(), GET).info().notes())
                .isEqualTo(LONG);
        assertThat(bucket.head("file", GET).notes()).isEqualTo(Notes.NONE);
        assertThatThrownBy(() -> bucket.versions().replaceNotes(old, Notes.NONE, false))
                .isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void writesCanDependOnTheTag() throws Exception {
        Bucket bucket = bucket(BucketSettings.DEFAULTS);
        byte[] x = bytes("x");
        assertThatThrownBy(() -> bucket.put("file", x, PUT.withIfPresent())).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> bucket.delete("file", DELETE.withIfPresent())).isInstanceOf(NotFoundException.class);
        bucket.put("file", x, PUT.withIfNotTag(SHORT.tag()).withNotes(SHORT));

        assertThatThrownBy(() -> bucket.put("file", x, PUT.withIfNotTag(SHORT.tag())))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> bucket.copy("file", "file", PUT.withIfTag("other")))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> bucket.delete("file", DELETE.withIfTag("other")))
                .isInstanceOf(PreconditionFailedException.class);
        FileInfo untagged = bucket.put("file", x, PUT.withIfTag(SHORT.tag()));
        assertThat(bucket.delete("file", DELETE.withIfTag(untagged.etag()))).isTrue();
    }

    @Test
    void onlyAnOverrideEndsARetentionEarly() throws Exception {
        Bucket bucket = bucket(KEEPING.withHolds());
        Versions versions = bucket.versions();
        Notes held = Notes.NONE.withHold(new Hold(Hold.Mode.GOVERNANCE, LATER, false));
        Notes shorter = Notes.NONE.withHold(new Hold(Hold.Mode.GOVERNANCE, LATER.minusMillis(1), false));
        FileInfo file = bucket.put("file", bytes("x"), PUT.withNotes(held));

        assertThatThrownBy(() -> versions.delete("file", file.version(), DELETE))
                .isInstanceOf(ForbiddenException.class);
        assertThatThrownBy(() -> versions.replaceNotes(file, shorter, false)).isInstanceOf(ForbiddenException.class);
        assertThat(versions.replaceNotes(file, shorter, true).notes()).isEqualTo(shorter);
        assertThat(versions.delete("file", file.version(), DELETE.withHoldOverridden()))
                .isPresent();
    }

    @Test
    void aCopyOfAnOlderVersionKeepsItsNotesOrGetsOthers() throws Exception {
        Bucket bucket = bucket(KEEPING);
        FileInfo old = bucket.put("file", bytes("old"), PUT.withNotes(SHORT));
        bucket.put("file", bytes("new"));
        List<Piece> source = List.of(new Piece(bucket.name(), "file", Optional.of(old.version()), 0, Piece.TO_END));

        assertThat(bucket.join("copy", source, PUT).notes()).isEqualTo(SHORT);
        assertThat(bucket.join("copy", source, PUT.withNotes(LONG)).notes()).isEqualTo(LONG);
        assertThat(bucket.get("copy")).isEqualTo(bytes("old"));
    }

    @Test
    void anUploadCarriesNotesAndItsFileKnowsItsParts() throws Exception {
        Bucket bucket = bucket(BucketSettings.DEFAULTS);
        PartUpload upload = bucket.partUploads()
                .begin("file", Optional.empty(), PUT.withNotes(LONG).withoutExpiry());
        upload.put(2, new ByteArrayInputStream(bytes("sent")), PUT.withNotesAtEnd(() -> Notes.NONE.withTag("two")));
        bucket.put("source", bytes("copy"));
        upload.join(
                5,
                new Piece(bucket.name(), "source", Optional.empty(), 0, 3),
                PUT.withNotes(Notes.NONE.withTag("five")));

        assertThat(upload.info().notes()).isEqualTo(LONG);
        assertThat(upload.info().expiresAt()).isEmpty();
        assertThat(upload.complete(List.of(new PartChoice(2, "two"), new PartChoice(5, "five")), PUT.withNotes(SHORT))
                        .notes())
                .isEqualTo(SHORT);
        assertThat(bucket.snapshot("file", GET).parts())
                .map(part -> part.number() + " " + part.tag() + " " + part.sizeBytes())
                .containsExactly("2 two 4", "5 five 3");
        assertThat(bucket.snapshot("source", GET).parts()).isEmpty();
    }

    @Test
    void aLocalFileInPartsGetsItsNotesOnlyAsAWhole(@TempDir Path directory) throws Exception {
        Bucket bucket = bucket(BucketSettings.DEFAULTS);
        AtomicInteger asked = new AtomicInteger();
        PutOptions options = PUT.withNotesAtEnd(() -> Notes.NONE.withTag("answer " + asked.incrementAndGet()));

        FileInfo file =
                bucket.partUploads().resume("file", Files.write(directory.resolve("file"), bytes("x")), options);

        assertThat(file.tag()).isEqualTo("answer 1");
    }
}
