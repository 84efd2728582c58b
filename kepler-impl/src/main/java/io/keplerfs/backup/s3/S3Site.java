package io.keplerfs.backup.s3;

import com.google.common.cache.CacheBuilder;
import com.google.common.collect.MapMaker;
import com.google.common.io.ByteSource;
import io.keplerfs.CorruptFileException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.backup.site.BytesContent;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.follow.targets.AnswerHeaders;
import io.keplerfs.follow.targets.TargetAnswer;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.text.Excerpt;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bucket at any server with the API of S3. A file is a plain object under its own key, unless servers mishandle that key. Then it has
 * one of the {@link EscapedNames}, and its ETag and versions begin with {@link #ESCAPED}, which tells later calls where it is.
 */
public final class S3Site implements Site {
    /** No ETag and no id of a version has a line break. */
    static final String ESCAPED = "\n";

    /** A larger file goes in parts of this size, so a broken connection costs no more. */
    static final long PART_BYTES = 64L << 20;

    /** A request fails if no byte moves for so long. */
    static final Duration STALL = Duration.ofSeconds(30);

    /** The most that AWS lists at once. */
    static final int PAGE_KEYS = 1000;

    private static final String NEVER_WRITTEN = OWN_PREFIX + "never-written";

    private static final String DENY_IT = "Deny s3:DeleteObjectVersion to the key. At MinIO, the bucket also needs"
            + " Object Lock and a retention. See docs/operating/backup-targets.md";

    /** S3 refuses a smaller part, unless it is the last one. */
    private static final long SMALLEST_PART_BYTES = 5L << 20;

    /** Far more than the keys that a mirror works on at once. */
    private static final int REMEMBERED_TABLES = 256;

    /** An object may have grown since it was listed. */
    private static final int MOST_SMALL_BYTES = 512 << 10;

    private static final Logger log = LoggerFactory.getLogger(S3Site.class);

    private interface Change {
        void run() throws IOException;
    }

    private final String site;
    private final String folder;
    private final boolean isAws;
    private final S3Sender sender;
    private final SiteListing listing;
    private final ObjectUpload uploads;
    private final FolderClashes clashes;
    private final ProviderNames names;

    /** The hashes of the long descriptions that {@link #stat} has last seen, by key. So a write needs no second look. */
    private final Map<String, String> tables = CacheBuilder.newBuilder()
            .maximumSize(REMEMBERED_TABLES)
            .<String, String>build()
            .asMap();

    /** The answer behind each entry of {@link #stat} that its caller still holds. Empty unless the site is {@link #forReading}. */
    private final Optional<Map<Entry, ObjectHead>> heads;

    /** False once the server has shown that it cannot copy a range. */
    private volatile boolean copiesParts = true;

    /** Sends no request yet. The caller closes the link. */
    public S3Site(TargetLink link, String bucket) {
        this(link, new SitePlace(bucket, ""));
    }

    /** Sends no request yet. The caller closes the link. */
    public S3Site(TargetLink link, SitePlace place) {
        this(link, place, PART_BYTES, PAGE_KEYS, STALL, false);
    }

    /**
     * For a restore or a comparison. The first {@link #open} of an entry sends no second HEAD, so only a stream of its content notices
     * that the object has changed since {@link #stat}.
     */
    public static S3Site forReading(TargetLink link, SitePlace place) {
        return new S3Site(link, place, PART_BYTES, PAGE_KEYS, STALL, true);
    }

    S3Site(TargetLink link, String bucket, long partBytes, int pageKeys, Duration stall) {
        this(link, new SitePlace(bucket, ""), partBytes, pageKeys, stall, false);
    }

    private S3Site(TargetLink link, SitePlace place, long partBytes, int pageKeys, Duration stall, boolean keepsHeads) {
        // Weak keys are compared by identity.
        this.heads = keepsHeads ? Optional.of(new MapMaker().weakKeys().makeMap()) : Optional.empty();
        String bucket = place.bucket();
        this.folder = link.target().prefix() + place.folder();
        S3Address address = S3Address.of(link.target().url(), bucket).inFolder(folder);
        this.site = (folder.isEmpty() ? "" : "folder " + folder + " in ") + "bucket " + bucket + " of target "
                + link.target();
        this.isAws = address.isAws();
        this.sender = new S3Sender(link, address, site, stall);
        this.listing = new SiteListing(sender, pageKeys, isAws);
        this.uploads = new ObjectUpload(sender, bucket, partBytes);
        this.clashes = new FolderClashes(sender, listing, link.clock());
        this.names = new ProviderNames(sender, listing);
    }

    @Override
    public boolean keepsVersions() throws IOException {
        return ofBucket(listing::keepsVersions);
    }

    @Override
    public String whyNoVersions() {
        return listing.whyVersioningIsUnknown()
                .map(why ->
                        "the bucket at the target counts as one that keeps no versions, because the access key may not"
                                + " ask (" + why + ")")
                .orElseGet(Site.super::whyNoVersions);
    }

    @Override
    public Optional<String> enclosingBackup() throws IOException {
        S3Sender outside = sender.ofWholeBucket();
        for (String name : SiteKeys.ofEnclosingBackups(folder)) {
            try {
                if (ObjectHead.of(outside, name, Optional.empty()).exists()) {
                    return Optional.of(name);
                }
            } catch (ErrorAnswer error) {
                // A policy may keep each key within its own folder.
                if (!error.isRefusedCall()) {
                    throw error.explained(site);
                }
            }
        }
        return Optional.empty();
    }

    @Override
    public void tryWriting() throws IOException {
        try {
            uploads.tryWriting();
        } catch (ErrorAnswer error) {
            if (error.status() / 100 == 3) {
                // The url names the wrong region, and waiting does not mend that.
                throw new InvalidRequestException(
                        String.valueOf(error.explained(site).getMessage()), error);
            }
            throw error.isRefusedCall() && !error.isOfCredentials()
                    ? new InvalidRequestException(site + " refuses uploads: " + error.getMessage(), error)
                    : error.explained(site);
        }
    }

    /**
     * Deletes a version of a name that no mirror writes. A server checks the permission before it looks for the version, and "null" is the
     * one id that is well-formed at every server.
     */
    @Override
    public Optional<String> adviceIfKeyRemovesVersions() throws IOException {
        if (!keepsVersions()) {
            return Optional.empty();
        }
        try {
            AnswerHeaders answer =
                    sender.headers(SiteRequest.of("DELETE", NEVER_WRITTEN).withParameter("versionId", "null"));
            // A server that has made a delete marker has ignored the id.
            boolean isIgnored =
                    answer.firstValue("x-amz-delete-marker").orElse("").equals("true");
            return isIgnored ? Optional.empty() : Optional.of(DENY_IT);
        } catch (ErrorAnswer error) {
            return error.is("NoSuchVersion") || error.is("NoSuchKey") ? Optional.of(DENY_IT) : Optional.empty();
        }
    }

    @Override
    public Page list(Optional<String> next) throws IOException {
        return ofBucket(() -> listing.current(next));
    }

    @Override
    public Page listAfter(String key) throws IOException {
        return ofBucket(() -> listing.after(key));
    }

    @Override
    public Page listVersions(Optional<String> next) throws IOException {
        return ofBucket(() -> listing.versions(next));
    }

    @Override
    public Page listBelow(String prefix, boolean ofVersions, Optional<String> next) throws IOException {
        return ofBucket(() -> listing.below(prefix, ofVersions, next));
    }

    @Override
    public List<Listing> listingsOf(String prefix, boolean ofVersions) {
        Listing escaped = next ->
                ofBucket(() -> listing.withKeys(listing.below(EscapedNames.prefixOf(prefix), ofVersions, next)));
        return EscapedNames.plainPrefixOf(prefix, folder)
                .map(plain -> List.<Listing>of(next -> listBelow(plain, ofVersions, next), escaped))
                .orElse(List.of(escaped));
    }

    @Override
    public Optional<byte[]> fetch(String key, Optional<String> version, int maxBytes) throws IOException {
        return get(SiteRequest.of("GET", key).withVersion(version), answer -> {
            try (InputStream bytes = answer.body()) {
                return bytes.readNBytes(maxBytes);
            }
        });
    }

    /** Empty if the object is missing. */
    private <T> Optional<T> get(SiteRequest request, S3Sender.Reader<T> reader) throws IOException {
        try {
            return Optional.of(sender.send(request, reader));
        } catch (ErrorAnswer error) {
            if (error.status() == 404 && !error.is("NoSuchBucket")) {
                return Optional.empty();
            }
            throw error.explained(site);
        }
    }

    @Override
    public Page listNames(Optional<String> next) throws IOException {
        return ofBucket(() -> listing.names(next));
    }

    @Override
    public Optional<Entry> stat(String key, Optional<String> version) throws IOException {
        ofBucket(listing::hasVersions);
        return ofFile(key, () -> {
            if (version.isPresent()) {
                return find(key, version.get().startsWith(ESCAPED), version);
            }
            Optional<Entry> plain = !EscapedNames.isUnsafe(key, folder) ? find(key, false, version) : Optional.empty();
            return plain.isEmpty() ? find(key, true, version) : plain;
        });
    }

    @Override
    public Optional<Entry> statPinned(String key) throws IOException {
        Optional<Entry> found = stat(key, Optional.empty());
        if (found.isEmpty()) {
            return found;
        }
        String prefix = found.get().etag().startsWith(ESCAPED) ? ESCAPED : "";
        ObjectHead head = ofFile(key, () -> ObjectHead.of(sender, name(key, prefix), Optional.empty()));
        Optional<String> version = head.headers()
                .firstValue("x-amz-version-id")
                .filter(id -> !id.equals("null"))
                .map(id -> prefix + id);
        return head.exists()
                ? Optional.of(new Entry(key, head.sizeBytes(), prefix + head.etag(), version, head.origin()))
                : Optional.empty();
    }

    private Optional<Entry> find(String key, boolean isEscaped, Optional<String> version) throws IOException {
        ObjectHead head =
                ObjectHead.of(sender, isEscaped ? EscapedNames.of(key, folder) : key, version.map(S3Site::bare));
        if (version.isEmpty()) {
            DescriptionHeader.hashIn(head.headers())
                    .ifPresentOrElse(hash -> tables.put(key, hash), () -> tables.remove(key));
        }
        String etag = (isEscaped ? ESCAPED : "") + head.etag();
        if (!head.exists() || (!isEscaped && version.isEmpty() && names.isOfOtherKey(key))) {
            return Optional.empty();
        }
        Entry entry = new Entry(key, head.sizeBytes(), etag, version, head.origin());
        heads.ifPresent(known -> known.put(entry, head));
        return Optional.of(entry);
    }

    @Override
    public Content open(Entry entry) throws IOException {
        String name = name(entry.key(), entry.etag());
        Optional<String> version = entry.version().map(S3Site::bare);
        return ofFile(entry.key(), () -> {
            Optional<ObjectHead> seen = heads.map(known -> known.remove(entry));
            ObjectHead head = seen.isPresent() ? seen.get() : ObjectHead.of(sender, name, version);
            if (!head.exists()
                    || !head.etag().equals(bare(entry.etag()))
                    || !head.origin().equals(entry.origin())) {
                throw new PreconditionFailedException(
                        "the object '" + Excerpt.of(name) + "' in " + site + " has changed meanwhile");
            }
            Description description = descriptionOf(name, version, head);
            return new ObjectContent(
                    sender,
                    SiteRequest.of("GET", name).withVersion(version),
                    head,
                    head.sizeBytes(),
                    description,
                    site);
        });
    }

    /** Any answer but a small copy under its plain name is left to {@link #stat}, which knows the ways of each server. */
    @Override
    public Optional<Opened> openSmall(String key) throws IOException {
        ofBucket(listing::hasVersions);
        Optional<Download> answer = EscapedNames.isUnsafe(key, folder)
                ? Optional.empty()
                : get(SiteRequest.of("GET", key), Download::of).filter(Download::isWholeCopy);
        if (answer.isEmpty() || ofFile(key, () -> names.isOfOtherKey(key))) {
            return Site.super.openSmall(key);
        }
        ObjectHead head = answer.get().head;
        Description description = ofFile(key, () -> descriptionOf(key, Optional.empty(), head));
        return Optional.of(new Opened(
                new Entry(key, head.sizeBytes(), head.etag(), Optional.empty(), head.origin()),
                new BytesContent(answer.get().bytes, description)));
    }

    @SuppressWarnings("ArrayRecordComponent") // nobody compares two of them
    private record Download(ObjectHead head, byte[] bytes) {
        static Download of(TargetAnswer answer) throws IOException {
            try (InputStream body = answer.body()) {
                return new Download(
                        new ObjectHead(answer.statusCode(), answer.headers()), body.readNBytes(MOST_SMALL_BYTES));
            }
        }

        boolean isWholeCopy() {
            return head.origin().isPresent() && head.sizeBytes() == bytes.length;
        }
    }

    private Description descriptionOf(String name, Optional<String> version, ObjectHead head) throws IOException {
        try {
            return new DescriptionHeader(sender).read(head.headers());
        } catch (CorruptFileException lost) {
            // Without versions, a table is gone as soon as the mirror has replaced its object.
            if (lost.getCause() instanceof ErrorAnswer
                    && !ObjectHead.of(sender, name, version).origin().equals(head.origin())) {
                throw new PreconditionFailedException(
                        "the object '" + Excerpt.of(name) + "' in " + site + " has changed meanwhile", lost);
            }
            throw lost;
        }
    }

    @Override
    public void put(String key, Origin origin, Content content, Optional<String> seen) throws IOException {
        if (seen.isPresent()) {
            change(key, () -> uploads.put(name(key, seen.get()), origin, content, seen.map(S3Site::bare)));
            releaseTable(key, seen.get(), Optional.of(content.description()));
        } else {
            putNew(key, origin, content, () -> false);
        }
    }

    @Override
    public void putNew(String key, Origin origin, Content content, BooleanSupplier isApart) throws IOException {
        change(key, () -> {
            if (isAws || names.needsEscape(key)) {
                // AWS has no folders, and takes money for each listing.
                uploads.put(names.needsEscape(key) ? announced(key) : key, origin, content, Optional.empty());
            } else {
                try {
                    uploads.put(clashes.begin(key, isApart) ? key : announced(key), origin, content, Optional.empty());
                } finally {
                    clashes.end(key);
                }
            }
        });
    }

    /** Any failure leaves the file to a put, which tells whether the target or only its copying is at fault. */
    @Override
    public boolean redescribe(Entry entry, Origin origin, Description description) throws IOException {
        String name = name(entry.key(), entry.etag());
        try {
            uploads.copyOntoItself(name, bare(entry.etag()), entry.sizeBytes(), origin, description);
            // A server may ignore the new headers of a copy.
            if (!has(name, entry.sizeBytes(), origin)) {
                return false;
            }
        } catch (ErrorAnswer | UnavailableException cannotCopy) {
            return false;
        }
        releaseTable(entry.key(), entry.etag(), Optional.of(description));
        return true;
    }

    private boolean has(String name, long sizeBytes, Origin origin) throws IOException {
        ObjectHead head = ObjectHead.of(sender, name, Optional.empty());
        return head.sizeBytes() == sizeBytes
                && head.origin().map(Origin::toText).equals(Optional.of(origin.toText()));
    }

    @Override
    public long leastSharedBytes() {
        return copiesParts ? SMALLEST_PART_BYTES : Long.MAX_VALUE;
    }

    /** As in {@link #redescribe}, any failure leaves the file to a put. */
    @Override
    public Optional<Extension> extend(Entry entry, long sharedBytes, Origin origin, Content content)
            throws IOException {
        String name = name(entry.key(), entry.etag());
        try {
            long sentBytes = uploads.extend(name, bare(entry.etag()), sharedBytes, origin, content);
            releaseTable(entry.key(), entry.etag(), Optional.of(content.description()));
            // A server may ignore the range of a copy, or miss its last byte.
            if (has(name, content.sizeBytes(), origin)) {
                return Optional.of(new Extension(sentBytes, false));
            }
            copiesParts = false;
        } catch (ErrorAnswer | UnavailableException cannotCopy) {
            if (cannotCopy instanceof ErrorAnswer error && error.isNotImplemented()) {
                copiesParts = false;
            }
        }
        return Optional.empty();
    }

    @Override
    public void repair(Entry entry, Retry.Call<Description> original) throws IOException {
        String hash = tables.get(entry.key());
        change(entry.key(), () -> {
            String name = entry.etag().startsWith(ESCAPED) ? announced(entry.key()) : entry.key();
            if (hash != null) {
                new DescriptionHeader(sender).repair(name, hash, original.run());
            }
        });
    }

    /** A key that may not delete only leaves garbage. */
    private void releaseTable(String key, String etag, Optional<Description> next) throws IOException {
        String hash = tables.remove(key);
        try {
            if (hash != null) {
                new DescriptionHeader(sender).release(name(key, etag), hash, next);
            }
        } catch (ErrorAnswer | UnavailableException refused) {
            log.debug("{} keeps the table {}, which no current copy needs", site, hash, refused);
        }
    }

    @Override
    public void overwrite(String key, byte[] content) throws IOException {
        change(key, () -> sender.headers(putOf(key, content)));
    }

    private SiteRequest putOf(String key, byte[] content) {
        return SiteRequest.of("PUT", key)
                .withHeaders(sender.storageHeaders(false))
                .withHeader("content-type", "application/octet-stream")
                .withBody(content);
    }

    @Override
    public String replace(String key, byte[] content, Optional<String> seen) throws IOException {
        return ofBucket(() -> uploads.replace(putOf(key, content), seen));
    }

    @Override
    public Optional<Stored> read(String key, int maxBytes) throws IOException {
        record Answer(ByteSource bytes, ObjectHead head) {}
        Optional<Answer> found = get(SiteRequest.of("GET", key), answer -> {
            try (InputStream bytes = answer.body()) {
                return new Answer(
                        ByteSource.wrap(bytes.readNBytes(maxBytes)),
                        new ObjectHead(answer.statusCode(), answer.headers()));
            }
        });
        if (found.isEmpty()) {
            return Optional.empty();
        }
        ObjectHead head = found.get().head();
        Optional<Instant> date = head.headers().firstValue("Last-Modified").flatMap(ErrorAnswer::parseDate);
        return Optional.of(
                new Stored(found.get().bytes().read(), head.etag(), date.isPresent() ? date.get() : listedDateOf(key)));
    }

    /** For a server that dates its objects only in listings. If the object was replaced meanwhile, it seems younger, which ends no lease early. */
    private Instant listedDateOf(String key) throws IOException {
        return listBelow(key, false, Optional.empty()).files().stream()
                .filter(object -> object.key().equals(key))
                .map(Listed::arrivedAt)
                .findFirst()
                .orElseThrow(() -> new UnavailableException(site + " tells no date of the object " + key));
    }

    @Override
    public Instant now() throws IOException {
        return ofBucket(() -> ObjectHead.of(sender, NEVER_WRITTEN, Optional.empty()))
                .headers()
                .firstValue("Date")
                .flatMap(ErrorAnswer::parseDate)
                .orElseThrow(() -> new UnavailableException(site + " answers without a date in the header Date"));
    }

    @Override
    public void delete(String key, String seen) throws IOException {
        change(key, () -> uploads.delete(name(key, seen), bare(seen)));
        releaseTable(key, seen, Optional.empty());
    }

    @Override
    public void close() {}

    @Override
    public long unansweredWrites() {
        return sender.unansweredWrites();
    }

    private String name(String key, String etag) {
        return etag.startsWith(ESCAPED) ? EscapedNames.of(key, folder) : key;
    }

    private static String bare(String etagOrVersion) {
        return etagOrVersion.startsWith(ESCAPED) ? etagOrVersion.substring(ESCAPED.length()) : etagOrVersion;
    }

    /** Returns the escaped name, after it has stored a key that the name does not tell. */
    private String announced(String key) throws IOException {
        String name = EscapedNames.of(key, folder);
        if (EscapedNames.hashIn(name).isPresent()) {
            new DescriptionHeader(sender).keep(PercentEncoding.utf8(key));
        }
        return name;
    }

    private <T> T ofBucket(Retry.Call<T> step) throws IOException {
        try {
            return step.run();
        } catch (ErrorAnswer error) {
            throw error.explained(site);
        }
    }

    private void change(String key, Change change) throws IOException {
        ofFile(key, () -> {
            change.run();
            return true;
        });
    }

    /** One file must not hold up all others. If it fails both before and after the server has taken other bytes, the fault is its own. */
    private <T> T ofFile(String key, Retry.Call<T> step) throws IOException {
        try {
            return step.run();
        } catch (ErrorAnswer error) {
            if (!error.isUnclear() || key.startsWith(SiteKeys.RESERVED) || !uploads.takesOtherFiles(error)) {
                throw error.explained(site);
            }
        }
        try {
            return step.run();
        } catch (ErrorAnswer again) {
            throw again.isUnclear() ? again.asRefusedFile(site) : again.explained(site);
        }
    }
}
