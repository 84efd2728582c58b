package io.keplerfs.backup.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.VersionPage;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.CopyExtension;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.FolderNames;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.base.encryption.SaltedTag;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.client.TargetClient;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A bucket of another KeplerFS cluster. A copy is an ordinary file with the type, metadata, notes and parts of the original. One more
 * note, {@value #ORIGIN}, has its {@link Origin}. If the original has a note with that name, its value follows after a line break.
 *
 * <p>A bucket that encrypts does so with the copies of plain files too. The site gives them back as they came.
 */
public final class KeplerSite implements Site {
    private static final String ORIGIN = CopyNotes.ORIGIN;

    /** Encrypting a file drops these notes. So the copy also has them with {@link #SPARE} before their names. */
    private static final List<String> OF_PLAIN_BYTES = List.of(S3Notes.CHECKSUM, S3Notes.MULTIPART);

    private static final String SPARE = ORIGIN + ".";

    /** Fewer bytes cost less than the further requests of an extension. */
    private static final long LEAST_SHARED_BYTES = 16 << 10;

    private static final int VERSION_DIGITS = 32;

    private static final GetOptions STORED = GetOptions.defaults().withStoredBytes();

    private final KeplerCluster cluster;
    private final Bucket bucket;
    private final FolderNames names;

    /** Whether the bucket encrypted when it was last seen. Empty until that matters. */
    private volatile Optional<Boolean> encrypts = Optional.empty();

    /** The site closes the cluster. */
    public KeplerSite(KeplerCluster cluster, String bucket) {
        this(cluster, bucket, "");
    }

    /** @param folder begins the name of each file of the site. Empty, or with a slash at its end */
    public KeplerSite(KeplerCluster cluster, String bucket, String folder) {
        this.cluster = cluster;
        this.names = new FolderNames(folder);
        this.bucket = cluster.bucket(bucket);
    }

    /** Sends no request yet. */
    public static KeplerSite connect(TargetLink link, String bucket) throws OperatorNeededException {
        return connect(link, new SitePlace(bucket, ""));
    }

    /** Sends no request yet. */
    public static KeplerSite connect(TargetLink link, SitePlace place) throws OperatorNeededException {
        Target target = link.target();
        // The client would quote such an address, and every reader of the bucket sees the problem of its mirror.
        if (target.urls().stream().anyMatch(url -> !url.getRawPath().matches("/?") || url.getRawQuery() != null)) {
            throw new OperatorNeededException(
                    "target " + target + " cannot be used: its url has more than scheme, host and port");
        }
        try {
            return new KeplerSite(
                    TargetClient.connect(
                            target, link::credentials, link.threads(), link.clock()::nanoTime, link.random()),
                    place.bucket(),
                    target.prefix() + place.folder());
        } catch (IllegalStateException | IllegalArgumentException | UncheckedIOException unusable) {
            // The file of authorities cannot be read.
            OperatorNeededException failure =
                    new OperatorNeededException("target " + target + " cannot be used: " + unusable.getMessage());
            failure.initCause(unusable);
            throw failure;
        }
    }

    @Override
    public boolean keepsVersions() throws KeplerException {
        return cluster.bucketInfo(bucket.name()).settings().versioning() == BucketSettings.Versioning.ON;
    }

    @Override
    public Optional<Instant> promotedAt() throws KeplerException {
        // Only the root of a bucket can be promoted.
        return names.folder().isEmpty() ? KeplerSite.promotionOf(cluster.bucketInfo(bucket.name())) : Optional.empty();
    }

    @Override
    public void revokeOwnGrants() throws KeplerException {
        cluster.changeBucket(bucket.name(), now -> CopyGrants.withoutGrants(bucket.name(), now));
        ReplacedGrants.deactivateOriginals(bucket);
    }

    /** A mirror needs the permission to write. It includes the removal of versions. */
    @Override
    public Optional<String> adviceIfKeyRemovesVersions() throws KeplerException {
        return keepsVersions()
                ? Optional.of("At a KeplerFS target, the permission 'write' always allows that")
                : Optional.empty();
    }

    @Override
    public void tryWriting() throws KeplerException {
        beginTrial().abort();
    }

    @Override
    public Optional<String> enclosingBackup() throws KeplerException {
        for (String name : SiteKeys.ofEnclosingBackups(names.folder())) {
            try {
                if (bucket.exists(name)) {
                    return Optional.of(name);
                }
            } catch (ForbiddenException outsideItsPrefix) {
                // A policy may keep each key within its own folder.
            }
        }
        return Optional.empty();
    }

    private PartUpload beginTrial() throws KeplerException {
        return bucket.beginParts(
                names.of(OWN_PREFIX + "trial"), PutOptions.defaults().withStoredBytes());
    }

    /** The date of an upload comes from the clock that also dates the files, and the upload leaves no version. */
    @Override
    public Instant now() throws KeplerException {
        PartUpload trial = beginTrial();
        try {
            return trial.info().begunAt();
        } finally {
            trial.abort();
        }
    }

    @Override
    public Optional<Entry> stat(String key, Optional<String> version) throws KeplerException {
        return describe(key, version).map(file -> entryOf(key, file, version));
    }

    @Override
    public Optional<Entry> statPinned(String key) throws KeplerException {
        return describe(key, Optional.empty())
                .map(file -> entryOf(key, file, Optional.of(file.etag()).filter(id -> file.versioned())));
    }

    private static Entry entryOf(String key, FileInfo file, Optional<String> version) {
        return new Entry(key, file.sizeBytes(), file.etag(), version, originOf(file));
    }

    /** Empty if no mirror has written the file. */
    public static Optional<Origin> originOf(FileInfo copy) {
        return Origin.parse(copy.notes().pairs().getOrDefault(ORIGIN, "").split("\n", 2)[0]);
    }

    /** The snapshot of a small file would bring its content. */
    private Optional<FileInfo> describe(String key, Optional<String> version) throws KeplerException {
        try {
            return version.isEmpty()
                    ? Optional.of(bucket.head(names.of(key), STORED))
                    : bucket.versions()
                            .find(names.of(key), version.map(VersionId::parse))
                            .filter(found -> !found.marker())
                            .map(FileVersion::file);
        } catch (NotFoundException absent) {
            return Optional.empty();
        }
    }

    private Optional<FileSnapshot> find(String key, Optional<String> version, GetOptions options)
            throws KeplerException {
        try {
            return Optional.of(
                    version.isEmpty()
                            ? bucket.snapshot(names.of(key), options)
                            : bucket.versions().snapshot(names.of(key), VersionId.parse(version.get()), options));
        } catch (NotFoundException absent) {
            return Optional.empty();
        }
    }

    @Override
    public Page list(Optional<String> next) throws IOException {
        return current("", next.orElse(""));
    }

    @Override
    public Page listAfter(String key) throws IOException {
        return current("", names.relative(names.startOf(key)));
    }

    @Override
    public Page listBelow(String prefix, boolean ofVersions, Optional<String> next) throws IOException {
        return ofVersions ? versions(prefix, next) : current(prefix, next.orElse(""));
    }

    @Override
    public Optional<byte[]> fetch(String key, Optional<String> version, int maxBytes) throws IOException {
        try (InputStream bytes = version.isEmpty()
                ? bucket.open(names.of(key))
                : bucket.versions().snapshot(names.of(key), VersionId.parse(version.get()), STORED).stream()) {
            return Optional.of(bytes.readNBytes(maxBytes));
        } catch (NotFoundException absent) {
            return Optional.empty();
        }
    }

    @Override
    public Optional<Stored> read(String key, int maxBytes) throws IOException {
        Optional<FileSnapshot> file = find(key, Optional.empty(), STORED);
        if (file.isEmpty()) {
            // This fails if it is the bucket that is missing.
            var unused = cluster.bucketInfo(bucket.name());
            return Optional.empty();
        }
        FileInfo info = file.get().info();
        try (InputStream bytes = file.get().stream()) {
            return Optional.of(new Stored(bytes.readNBytes(maxBytes), info.etag(), info.modifiedAt()));
        }
    }

    @Override
    public String replace(String key, byte[] content, Optional<String> seen) throws KeplerException {
        PutOptions condition = seen.map(PutOptions::ifMatch).orElse(PutOptions.ifAbsent());
        return bucket.put(names.of(key), content, condition.withStoredBytes()).etag();
    }

    /** @param position a name without the folder, or empty text for the beginning */
    private ListOptions after(String prefix, String position) {
        return ListingComparison.after(names.startOf(prefix), position.isEmpty() ? "" : names.folder() + position);
    }

    /** Replaces each name with its key. */
    private Page withKeys(String prefix, List<Listed> lines, Optional<String> next) throws IOException {
        List<Listed> files = new ArrayList<>();
        for (Listed line : lines) {
            String key = keyOf(line.key());
            if (!key.isEmpty()
                    && (!key.startsWith(OWN_PREFIX) || prefix.startsWith(OWN_PREFIX))
                    && SiteKeys.isListed(key, prefix)) {
                files.add(new Listed(key, line.sizeBytes(), line.version(), line.arrivedAt(), line.marker()));
            }
        }
        return new Page(files, next);
    }

    private String keyOf(String name) throws IOException {
        Optional<String> holder = names.holderOfKey(name);
        try {
            return holder.isPresent() ? new String(bucket.get(holder.get()), UTF_8) : names.relative(name);
        } catch (NotFoundException | CorruptFileException lostKey) {
            // This must not end the listing. A restore reports the copy as missing.
            return names.relative(name);
        }
    }

    /** Returns the name of a file, after it has stored a key that the name does not tell. */
    private String announced(String key) throws IOException {
        String name = names.of(key);
        Optional<String> holder = names.holderOfKey(name);
        if (holder.isPresent() && !keyOf(name).equals(key)) {
            bucket.put(holder.get(), key.getBytes(UTF_8));
        }
        return name;
    }

    private Page current(String prefix, String position) throws IOException {
        ListPage page = bucket.listPage(after(prefix, position));
        return withKeys(
                prefix,
                page.files().stream()
                        .map(file ->
                                new Listed(file.key(), file.sizeBytes(), Optional.empty(), file.modifiedAt(), false))
                        .toList(),
                page.next()
                        .map(names::relative)
                        .map(reached -> SiteKeys.endOfSkipped(reached, prefix).orElse(reached)));
    }

    @Override
    public Page listVersions(Optional<String> next) throws IOException {
        return versions("", next);
    }

    /** The text that continues it is the id of the last version, or zeros, and then the last key. */
    private Page versions(String prefix, Optional<String> next) throws IOException {
        VersionPage page = bucket.versions()
                .listPage(
                        after(
                                prefix,
                                next.map(text -> text.substring(VERSION_DIGITS)).orElse("")),
                        next.map(text -> VersionId.parse(text.substring(0, VERSION_DIGITS)))
                                .filter(id -> !id.equals(VersionId.NONE)));
        return withKeys(
                prefix,
                page.versions().stream().map(KeplerSite::listed).toList(),
                page.next()
                        .map(names::relative)
                        .map(reached -> SiteKeys.endOfSkipped(reached, prefix)
                                .map(end -> VersionId.NONE + end)
                                .orElse(page.nextVersion().orElse(VersionId.NONE) + reached)));
    }

    private static Listed listed(FileVersion version) {
        FileInfo file = version.file();
        return new Listed(file.key(), file.sizeBytes(), Optional.of(file.etag()), file.modifiedAt(), version.marker());
    }

    /** It asks for the content first, because an access key with few permissions cannot see whether a file is encrypted. */
    @Override
    public Content open(Entry entry) throws KeplerException {
        if (entry.origin().isEmpty()) {
            return open(entry, STORED);
        }
        StoredContent content;
        try {
            content = open(entry, GetOptions.defaults());
        } catch (ForbiddenException withoutKey) {
            StoredContent stored = open(entry, STORED);
            if (asItCame(entry, stored).isPresent()) {
                throw withoutKey;
            }
            return stored;
        }
        Optional<Content> plain = asItCame(entry, content);
        if (plain.isPresent()) {
            return plain.get();
        }
        return content.file().info().isEncrypted() ? open(entry, STORED) : content;
    }

    private StoredContent open(Entry entry, GetOptions options) throws KeplerException {
        FileSnapshot file = find(entry.key(), entry.version(), options)
                .filter(found -> found.info().etag().equals(entry.etag()))
                .orElseThrow(() -> new PreconditionFailedException("'" + entry.key() + "' has changed at the target"));
        Notes notes = file.info().notes();
        boolean hasForeignNote = entry.origin().isEmpty() && notes.pairs().containsKey(ORIGIN);
        return StoredContent.of(file, hasForeignNote ? notes : CopyNotes.ofOriginal(notes));
    }

    /** The copy of a plain file, without what the encryption of this bucket has changed. Empty for any other copy. */
    private static Optional<Content> asItCame(Entry entry, StoredContent content) {
        Description copy = content.description();
        Notes notes = copy.notes().without(S3Notes.ENCRYPTION);
        for (String name : OF_PLAIN_BYTES) {
            String spare = notes.pairs().get(SPARE + name);
            notes = spare == null
                    ? notes.without(name)
                    : notes.without(SPARE + name).with(name, spare);
        }
        List<Part> parts = StoredContent.isEncrypted(copy)
                ? copy.parts().stream()
                        .map(part -> new Part(
                                part.number(),
                                part.sizeBytes(),
                                SaltedTag.parse(part.tag()).name().replace("%20", " ")))
                        .toList()
                : copy.parts();
        // An original with parts has a seal. Without one, these parts come from the appends that have extended the
        // copy.
        boolean hasOwnParts = StoredContent.isEncrypted(copy)
                && entry.origin().orElseThrow().seal() == Origin.Seal.NONE
                && parts.stream().allMatch(part -> part.tag().equals(SaltedTag.APPENDED));
        Description plain =
                new Description(copy.contentType(), copy.metadata(), notes, hasOwnParts ? List.of() : parts);
        return Fingerprint.describeAlike(entry.origin().orElseThrow().fingerprint(), Fingerprint.of(plain))
                ? Optional.of(new StoredContent(content.file(), plain))
                : Optional.empty();
    }

    @Override
    public void put(String key, Origin origin, Content content, Optional<String> seen) throws IOException {
        Description file = content.description();
        Description copy = withOrigin(file, origin);
        if (key.equals(SiteKeys.CLAIM)) {
            guardGrants(MirrorClaim.read(content).map(MirrorClaim::settings).orElse(BucketSettings.DEFAULTS));
            // Like the index, the claim has no content of a file, and each release must be able to read it.
            try (InputStream bytes = CheckedStream.open(key, content, origin.sha256())) {
                bucket.put(
                        names.of(key),
                        bytes,
                        StoredContent.optionsOf(copy, seen).withStoredBytes());
            }
            return;
        }
        putCopy(key, origin, content, copy, seen);
        if (seen.isPresent()) {
            grantsOf(key).deactivateRecent();
        }
    }

    private void putCopy(String key, Origin origin, Content content, Description copy, Optional<String> seen)
            throws IOException {
        Description spared = withSpares(copy);
        if (spared.equals(copy) || encrypts()) {
            write(key, origin, content, spared, seen);
            return;
        }
        FileInfo written = write(key, origin, content, copy, seen);
        if (written.isEncrypted()) {
            encrypts = Optional.of(true);
            write(key, origin, content, spared, Optional.of(written.etag()));
            grantsOf(key).deactivateRecent();
        }
    }

    private static Description withOrigin(Description file, Origin origin) {
        String own = file.notes().pairs().get(ORIGIN);
        return file.withNotes(file.notes().with(ORIGIN, origin.toText() + (own == null ? "" : "\n" + own)));
    }

    private static Description withSpares(Description copy) {
        Notes notes = copy.notes();
        for (String name : OF_PLAIN_BYTES) {
            String value = notes.pairs().get(name);
            notes = value == null || StoredContent.isEncrypted(copy) ? notes : notes.with(SPARE + name, value);
        }
        return copy.withNotes(notes);
    }

    private boolean encrypts() throws KeplerException {
        return encrypts.isPresent() ? encrypts.orElseThrow() : encryptsPlainFiles();
    }

    @Override
    public boolean encryptsPlainFiles() throws KeplerException {
        boolean hasRule = BucketRules.of(cluster.bucketInfo(bucket.name()).settings())
                .encryption()
                .isPresent();
        encrypts = Optional.of(hasRule);
        return hasRule;
    }

    private FileInfo write(String key, Origin origin, Content content, Description copy, Optional<String> seen)
            throws IOException {
        try (InputStream bytes = CheckedStream.open(key, content, origin.sha256())) {
            return StoredContent.write(bucket, announced(key), copy, bytes, seen);
        } catch (ForbiddenException refused) {
            // A target that lacks the key of its bucket still takes the files that are encrypted already.
            if (!refused.isQuotaExceeded() && !StoredContent.isEncrypted(copy) && encrypts()) {
                throw new InvalidRequestException(
                        "the target cannot encrypt the file: " + refused.getMessage(), refused);
            }
            throw refused;
        }
    }

    @Override
    public boolean redescribe(Entry entry, Origin origin, Description file) throws KeplerException {
        StoredContent present = open(entry, STORED);
        // The bytes are those that were sent unless this bucket has encrypted them. A copy keeps the table of parts.
        boolean isAsSent = entry.origin()
                .filter(sent -> Fingerprint.describeAlike(sent.fingerprint(), Fingerprint.of(present.description())))
                .isPresent();
        if (!isAsSent || !present.description().parts().equals(file.parts())) {
            return false;
        }
        PutOptions options = StoredContent.optionsOf(withOrigin(file, origin), Optional.of(entry.etag()));
        try {
            bucket.join(names.of(entry.key()), List.of(Piece.of(present.file().info())), options.withStoredBytes());
        } catch (InvalidRequestException
                | ForbiddenException
                | NotFoundException
                | CorruptFileException
                | UnavailableException cannotCopy) {
            // A put needs no old chunk. It fails too if the cause is not in the copying.
            return false;
        }
        grantsOf(entry.key()).deactivateRecent();
        return true;
    }

    @Override
    public long leastSharedBytes() {
        return LEAST_SHARED_BYTES;
    }

    @Override
    public Optional<Extension> extend(Entry entry, long sharedBytes, Origin origin, Content content)
            throws IOException {
        Description copy = withOrigin(content.description(), origin);
        if (!withSpares(copy).equals(copy)) {
            // Only a put finds out whether the copy needs its spare notes.
            return Optional.empty();
        }
        Extension extension;
        try {
            Entry old =
                    new Entry(names.of(entry.key()), entry.sizeBytes(), entry.etag(), entry.version(), entry.origin());
            extension = new CopyExtension(cluster, bucket, names.folder(), old, copy, content).write(sharedBytes);
        } catch (InvalidRequestException
                | ForbiddenException
                | NotFoundException
                | CorruptFileException
                | UnavailableException cannotCopy) {
            return Optional.empty();
        }
        grantsOf(entry.key()).deactivateRecent();
        return Optional.of(extension);
    }

    @Override
    public void repair(Entry entry, Retry.Call<Description> original) throws IOException {
        var unused = announced(entry.key());
        grantsOf(entry.key()).deactivateAll();
        if (entry.sizeBytes() > LEAST_SHARED_BYTES) {
            CopyExtension.deleteTail(bucket, names.folder(), names.of(entry.key()));
        }
    }

    private ReplacedGrants grantsOf(String key) {
        return new ReplacedGrants(bucket, names.of(key));
    }

    @Override
    public void overwrite(String key, byte[] content) throws KeplerException {
        bucket.put(names.of(key), content, PutOptions.defaults().withStoredBytes());
    }

    /** The copies keep the ACLs of their originals for a restore. So this bucket must ignore those that the source ignores. */
    private void guardGrants(BucketSettings source) throws KeplerException {
        if (CopyGrants.guarded(source, BucketSettings.DEFAULTS).equals(BucketSettings.DEFAULTS)) {
            return;
        }
        BucketSettings present = cluster.bucketInfo(bucket.name()).settings();
        try {
            if (!CopyGrants.guarded(source, present).equals(present)) {
                cluster.changeBucket(bucket.name(), now -> CopyGrants.guarded(source, now));
            }
        } catch (ForbiddenException lacksRights) {
            // Writing an ACL needs the same rights, so this key cannot make a copy public.
        }
    }

    @Override
    public void delete(String key, String seen) throws KeplerException {
        if (SiteKeys.ofFile(key).isPresent()) {
            grantsOf(key).deactivateForDelete(seen);
        }
        bucket.delete(names.of(key), DeleteOptions.ifMatch(seen));
    }

    @Override
    public void close() {
        cluster.close();
    }

    /** Empty if the bucket was never promoted. */
    public static Optional<Instant> promotionOf(BucketInfo bucket) {
        return Optional.ofNullable(bucket.settings().notes().get(RestorePlan.PROMOTED))
                .map(Longs::tryParse)
                .map(Instant::ofEpochMilli);
    }
}
