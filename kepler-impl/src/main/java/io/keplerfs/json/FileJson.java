package io.keplerfs.json;

import static io.keplerfs.base.wire.Codec.BOOLEAN;
import static io.keplerfs.base.wire.Codec.INT;
import static io.keplerfs.base.wire.Codec.LONG;
import static io.keplerfs.base.wire.Codec.NODE_ID;
import static io.keplerfs.base.wire.Codec.PAIRS;
import static io.keplerfs.base.wire.Codec.TEXT;
import static io.keplerfs.base.wire.Codec.TIME;
import static io.keplerfs.base.wire.Codec.VERSION_ID;
import static io.keplerfs.base.wire.Codec.object;
import static io.keplerfs.base.wire.Codec.word;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketPage;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListPage;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploadPage;
import io.keplerfs.Receipt;
import io.keplerfs.VersionPage;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.inner.KeyCheck;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The JSON of buckets, files, their listings and their uploads in parts.
 *
 * @param shown picks the notes that the receiver may see
 */
public record FileJson(UnaryOperator<Notes> shown) {
    /** For the client, which reads all that it gets. */
    public static final FileJson UNFILTERED = new FileJson(UnaryOperator.identity());

    private static final int SHA256_DIGITS = 64;
    private static final Codec<Notes> NOTES = Codec.ofTree(NotesJson::of, NotesJson::notes);
    private static final Codec<BucketSettings> SETTINGS = Codec.ofTree(NotesJson::of, NotesJson::settings);

    private static final Codec<Optional<VersionId>> WINNER = VERSION_ID.map(
            winner -> winner.orElse(VersionId.NONE),
            id -> id.equals(VersionId.NONE) ? Optional.empty() : Optional.of(id));

    public static final Codec<BucketInfo> BUCKET = object(json -> new BucketInfo(
            json.field("name", BucketInfo::name, TEXT),
            json.field("createdAt", BucketInfo::createdAt, TIME),
            json.fieldUnless(BucketSettings.DEFAULTS, "settings", BucketInfo::settings, SETTINGS)));

    public static final Codec<BucketPage> BUCKET_PAGE = object(json -> new BucketPage(
            json.field("buckets", BucketPage::buckets, BUCKET.list()), json.optional("next", BucketPage::next, TEXT)));

    private static final Codec<Receipt> RECEIPT = object(json -> new Receipt(
            json.field("durability", Receipt::durability, word(Durability.class)),
            json.field("fsyncedCopies", Receipt::fsyncedCopies, INT),
            json.field("owners", Receipt::owners, NODE_ID.list()),
            json.field("pending", Receipt::pending, NODE_ID.list())));

    private static final Codec<Change> CHANGE = object(json -> new Change(
            json.field("key", Change::key, TEXT),
            json.field("version", Change::version, VERSION_ID),
            json.field("deleted", Change::deleted, BOOLEAN),
            json.field("cursor", Change::cursor, TEXT),
            json.optional("newestSince", Change::newestSince, TIME),
            json.fieldUnless(false, "edited", Change::edited, BOOLEAN)));

    public static final Codec<ChangePage> CHANGES = object(json -> new ChangePage(
            json.field("changes", ChangePage::changes, CHANGE.list()),
            json.field("cursor", ChangePage::cursor, TEXT),
            json.field("more", ChangePage::more, BOOLEAN),
            json.optional("caughtUpAt", ChangePage::caughtUpAt, TIME)));

    private static final Codec<KeyCheck.Seal> SEAL = object(json -> new KeyCheck.Seal(
            json.field("digest", KeyCheck.Seal::digest, TEXT), json.field("mac", KeyCheck.Seal::mac, TEXT)));

    public static final Codec<KeyCheck> KEY_CHECK = object(json -> new KeyCheck(
            json.field("wrappedKey", KeyCheck::wrappedKey, TEXT), json.optional("seal", KeyCheck::seal, SEAL)));

    public static final Codec<KeyCheck.Result> KEY_CHECK_RESULT = object(json -> new KeyCheck.Result(
            json.optional("obstacle", KeyCheck.Result::obstacle, TEXT),
            json.field("mac", KeyCheck.Result::mac, word(KeyCheck.Mac.class))));

    public static final Codec<Instant> AGREED_DATE = object(json -> json.field("date", date -> date, TIME));

    public static final Codec<Optional<Long>> WRITTEN_MILLIS =
            object(json -> json.optional("clusterMillis", millis -> millis, LONG));

    public static final Codec<PartInfo> PART = object(json -> {
        int number = json.field("part", PartInfo::number, INT);
        long sizeBytes = json.field("sizeBytes", PartInfo::sizeBytes, LONG);
        String tag = json.field("tag", PartInfo::tag, TEXT);
        Instant modifiedAt = json.fieldOr(Instant.EPOCH, "modifiedAt", PartInfo::modifiedAt, TIME);
        json.derived("sha256", part -> part.receipt().flatMap(written -> sha256(part)), TEXT);
        json.derived("fsyncedCopies", part -> part.receipt().map(Receipt::fsyncedCopies), INT);
        return new PartInfo(number, sizeBytes, tag, json.optional("receipt", PartInfo::receipt, RECEIPT), modifiedAt);
    });

    public static final Codec<List<PartInfo>> PARTS_OF_FILE = PART.listIn("parts");

    /** Stands beside the fields of the {@link #upload}, if the client asks for it. */
    public static final Codec<List<PartInfo>> PARTS_OF_UPLOAD = PART.listIn("details");

    /** Empty if the tag of the part is not a hash. */
    public static Optional<String> sha256(PartInfo part) {
        return Optional.of(part.tag()).filter(tag -> tag.length() == SHA256_DIGITS);
    }

    public Codec<FileInfo> file() {
        return object(json -> {
            String bucket = json.field("bucket", FileInfo::bucket, TEXT);
            String key = json.field("key", FileInfo::key, TEXT);
            long size = json.field("sizeBytes", FileInfo::sizeBytes, LONG);
            VersionId version = json.field("version", FileInfo::version, VERSION_ID);
            String type = json.field("contentType", FileInfo::contentType, TEXT);
            Map<String, String> metadata = json.field("metadata", FileInfo::metadata, PAIRS);
            Instant modifiedAt = json.field("modifiedAt", FileInfo::modifiedAt, TIME);
            Notes notes = json.fieldUnless(Notes.NONE, "notes", file -> shown.apply(file.notes()), NOTES);
            boolean versioned = json.fieldUnless(false, "versioned", FileInfo::versioned, BOOLEAN);
            Optional<Receipt> receipt = json.optional("receipt", FileInfo::receipt, RECEIPT);
            VersionId fileId = json.optional(
                            "fileId",
                            file -> Optional.of(file.fileId()).filter(id -> !id.equals(file.version())),
                            VERSION_ID)
                    .orElse(version);
            return new FileInfo(
                    bucket, key, size, version, type, metadata, modifiedAt, receipt, notes, versioned, fileId);
        });
    }

    public Codec<ListPage> files() {
        return object(json -> new ListPage(
                json.field("files", ListPage::files, file().list()),
                json.field("commonPrefixes", ListPage::commonPrefixes, TEXT.list()),
                json.optional("next", ListPage::next, TEXT)));
    }

    public Codec<FileVersion> version() {
        return object(json -> new FileVersion(
                json.field("file", FileVersion::file, file()),
                json.fieldOr(false, "marker", FileVersion::marker, BOOLEAN),
                json.fieldOr(false, "newest", FileVersion::newest, BOOLEAN)));
    }

    public Codec<VersionPage> versions() {
        return object(json -> {
            List<FileVersion> versions =
                    json.field("versions", VersionPage::versions, version().list());
            Optional<VersionId> nextVersion = json.optional("nextVersion", VersionPage::nextVersion, VERSION_ID);
            List<String> prefixes = json.field("commonPrefixes", VersionPage::commonPrefixes, TEXT.list());
            return new VersionPage(versions, prefixes, json.optional("next", VersionPage::next, TEXT), nextVersion);
        });
    }

    public Codec<ConflictPage> conflicts() {
        Codec<Conflict> conflict = object(json -> new Conflict(
                json.field("loser", Conflict::loser, file()),
                json.field("winner", Conflict::winner, WINNER),
                json.field("detectedAt", Conflict::detectedAt, TIME)));
        return object(json -> new ConflictPage(
                json.field("conflicts", ConflictPage::conflicts, conflict.list()),
                json.optional("next", ConflictPage::next, TEXT)));
    }

    public Codec<PartUploadInfo> upload() {
        return object(json -> {
            String id = json.field("upload", PartUploadInfo::id, TEXT);
            String key = json.field("key", PartUploadInfo::key, TEXT);
            PartUploadInfo.State state = json.field("state", PartUploadInfo::state, word(PartUploadInfo.State.class));
            Optional<PartLayout> layout = json.optional(
                    "sizeBytes", PartUploadInfo::layout, LONG.map(PartLayout::sizeBytes, PartLayout::new));
            json.derived("partSizeBytes", upload -> upload.layout().map(PartLayout::partSizeBytes), LONG);
            String type = json.field("contentType", PartUploadInfo::contentType, TEXT);
            Map<String, String> metadata = json.field("metadata", PartUploadInfo::metadata, PAIRS);
            Notes notes = json.fieldUnless(Notes.NONE, "notes", upload -> shown.apply(upload.notes()), NOTES);
            Instant begunAt = json.fieldOr(Instant.EPOCH, "begunAt", PartUploadInfo::begunAt, TIME);
            Optional<Instant> expiresAt = json.optional("expiresAt", PartUploadInfo::expiresAt, TIME);
            return new PartUploadInfo(key, id, state, layout, type, metadata, expiresAt, begunAt, notes);
        });
    }

    public Codec<PartUploadPage> uploads() {
        return object(json -> new PartUploadPage(
                json.field("uploads", PartUploadPage::uploads, upload().list()),
                json.optional("next", PartUploadPage::next, TEXT)));
    }
}
