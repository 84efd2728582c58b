package io.keplerfs.backup.s3;

import com.google.common.base.Ascii;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.TargetAnswer;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.work.Retry;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads a plain bucket at any server with the API of S3. It sends only GET and HEAD, and takes every name as it is. Its failures are
 * those of a {@link Site}. Thread-safe.
 */
public final class S3Source {
    /** Servers agree on how to list a key of these characters. */
    private static final Pattern PLAIN_KEY = Pattern.compile("[A-Za-z0-9/._-]*");

    /**
     * One line of a listing.
     *
     * @param etag without quotes
     * @param page the position of the page that had it
     */
    public record Listed(String key, long sizeBytes, String etag, Instant modifiedAt, Position page) {}

    /** @param next empty for the first page */
    public record Position(String prefix, Optional<String> next) {}

    /** @param next continues the listing. Empty on the last page */
    public record Page(List<Listed> objects, Optional<String> next) {}

    /**
     * One object, whose bytes are on their way.
     *
     * @param etag without quotes
     * @param description its notes have the headers that the S3 endpoint keeps, and no tags
     * @param hold the legal hold, and a retention that still runs
     * @param isEncrypted whether the server stores it encrypted
     * @param usesKms whether the ETag says nothing of the bytes for that reason
     * @param countsTags whether the server has said that the object has tags
     */
    public record Download(
            String key,
            long sizeBytes,
            String etag,
            Site.Description description,
            Hold hold,
            boolean isFromKepler,
            boolean isEncrypted,
            boolean usesKms,
            boolean countsTags,
            InputStream bytes)
            implements Closeable {
        @Override
        public void close() throws IOException {
            bytes.close();
        }
    }

    /** How the server protects an object. The parts are those of {@link Download}. */
    public record Protection(boolean isEncrypted, Hold hold) {}

    private final TargetLink link;
    private final String site;
    private final String address;
    private final S3Sender sender;
    private final SiteListing listing;
    private final SourceTags tags;
    private final SourceHolds holds;

    /** Sends no request yet. The caller closes the link. */
    public S3Source(TargetLink link, String bucket) {
        S3Address place = S3Address.of(link.target().url(), bucket);
        this.link = link;
        this.site = "bucket " + bucket + " of the source " + link.target();
        this.address = place.host() + place.root();
        this.sender = new S3Sender(link, place, site, S3Site.STALL);
        this.listing = new SiteListing(sender, S3Site.PAGE_KEYS, place.isAws());
        this.tags = new SourceTags(sender, site);
        this.holds = new SourceHolds(sender, site);
    }

    /** Host and path of the bucket. */
    public String address() {
        return address;
    }

    /** Lists the current objects, in the order of the server. */
    public Page list(String prefix, Optional<String> next) throws IOException {
        ServerPage page = ofBucket(() -> listing.objects(prefix, next));
        Position position = new Position(prefix, next);
        return new Page(
                page.lines().stream()
                        .map(line -> new Listed(
                                line.name(),
                                line.object().sizeBytes(),
                                unquoted(line.etag()),
                                line.object().arrivedAt(),
                                position))
                        .toList(),
                page.next().map(SiteRequest::query));
    }

    /** Lists at most one name, and so shows that the server answers and takes the access key. */
    public boolean hasAny(String prefix) throws IOException {
        return ofBucket(() -> listing.hasAny(prefix));
    }

    /** Whether a listing or a HEAD finds this key. A server may hide an object from one of them. */
    public boolean has(String key) throws IOException {
        return lists(key)
                || ofObject(() -> ObjectHead.of(sender, key, Optional.empty())).exists();
    }

    /** Whether a listing has this key. */
    public boolean lists(String key) throws IOException {
        return ofBucket(() -> listing.hasExactly(key));
    }

    /** Asks with a HEAD, and fails for an object that the server does not give out. Empty if the object was deleted meanwhile. */
    public Optional<Protection> protectionOf(Listed object) throws IOException {
        ObjectHead head = ofObject(() -> ObjectHead.of(sender, object.key(), Optional.empty()));
        if (head.status() / 100 != 2) {
            if (isStillListed(object)) {
                throw new InvalidRequestException(notFound() + "HEAD got " + head.status());
            }
            return Optional.empty();
        } else if (head.isArchived()) {
            throw new InvalidRequestException(ErrorAnswer.archivedIn(site));
        }
        return Optional.of(new Protection(!encryptionIn(head).isEmpty(), holdIn(object, head)));
    }

    private String notFound() {
        return site
                + " lists this key, and does not find its object. The listing may have changed a character of the key: ";
    }

    private static String encryptionIn(ObjectHead head) {
        return head.headers().firstValue("x-amz-server-side-encryption").orElse("");
    }

    /** Opens the current version, which may be newer than the listed one. Empty if the object was deleted meanwhile. */
    public Optional<Download> open(Listed object) throws IOException {
        Optional<StoredDownload> opened = unlessDeleted(object, () -> StoredDownload.open(sender, object));
        if (opened.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(download(object, opened.get()));
        } catch (IOException | RuntimeException failure) {
            opened.get().answer().body().close();
            throw failure;
        }
    }

    private Download download(Listed object, StoredDownload stored) throws IOException {
        TargetAnswer answer = stored.answer();
        ObjectHead head = new ObjectHead(answer.statusCode(), answer.headers());
        String etag = unquoted(head.etag());
        boolean isListedVersion = etag.equals(object.etag());
        if (isListedVersion ? stored.sizeBytes() != object.sizeBytes() : EscapedNames.isUnsafe(object.key())) {
            // What cleans a path turns a//b into a/b.
            throw new InvalidRequestException(site + " answers with another object than it has listed under this key");
        }
        Site.Description description = PlainHeaders.describe(head.headers());
        // A connection is used again only after its end.
        if (stored.sizeBytes() == 0 && S3Sender.bytes(answer).length > 0) {
            throw new InvalidRequestException(site + " sends bytes for an object that it has listed as empty");
        }
        String encryption = encryptionIn(head);
        return new Download(
                object.key(),
                stored.sizeBytes(),
                etag,
                description,
                holdIn(object, head),
                head.headers().firstValue("Server").equals(Optional.of("KeplerFS")),
                !encryption.isEmpty(),
                encryption.startsWith("aws:kms"),
                !head.headers().firstValue("x-amz-tagging-count").orElse("0").equals("0"),
                link.paced(new ObjectContent(sender, stored.get(), head, stored.sizeBytes(), description, site)
                        .continuing(answer.body())));
    }

    /**
     * Asks whether the bucket has Object Lock. Unless the server denies that, each later call that tells the hold of a version fails for
     * an access key that may not read it.
     *
     * @return whether objects may have holds
     */
    public boolean findObjectLock() throws IOException {
        return ofBucket(() -> {
            holds.findLock();
            return holds.mayExist();
        });
    }

    /** Each later call then says that its object has no hold. */
    public void ignoreHolds() {
        holds.ignore();
    }

    /** The present hold of an object, or none if another version has replaced it since the listing. It takes no request at a bucket without Object Lock. */
    public Hold holdOf(Listed object) throws IOException {
        if (!holds.mayExist()) {
            return Hold.NONE;
        }
        ObjectHead head = ofObject(() -> ObjectHead.of(sender, object.key(), Optional.empty()));
        return unquoted(head.etag()).equals(object.etag()) ? holdIn(object, head) : Hold.NONE;
    }

    private Hold holdIn(Listed object, ObjectHead head) throws IOException {
        return head.status() / 100 == 2
                ? ofObject(() -> holds.read(object.key(), head, link.clock().wall()))
                : Hold.NONE;
    }

    /** The lengths of the parts in which the object was uploaded. Empty if the server does not tell them. */
    public Optional<List<Long>> partSizes(Download object, int count) throws IOException {
        if (count == 1) {
            return Optional.of(List.of(object.sizeBytes()));
        }
        List<Long> sizes = new ArrayList<>();
        long leftBytes = object.sizeBytes();
        try {
            for (int number = 1; number <= count && leftBytes >= 0; number++) {
                TargetAnswer part = sender.head(
                        SiteRequest.of("HEAD", object.key()).withParameter("partNumber", Integer.toString(number)));
                long sizeBytes =
                        ObjectHead.number(part.headers(), "Content-Length").orElse(-1);
                if (part.statusCode() / 100 != 2 || sizeBytes < 0) {
                    return Optional.empty();
                }
                sizes.add(sizeBytes);
                leftBytes -= sizeBytes;
            }
        } catch (ErrorAnswer error) {
            if (error.isRefusedCall()) {
                return Optional.empty();
            }
            throw error.explained(site);
        }
        return leftBytes == 0 ? Optional.of(sizes) : Optional.empty();
    }

    /**
     * Whether a multipart object may have parts whose ETags are no MD5. KeplerFS copies a part without reading it, and the object then
     * gets no checksum.
     */
    public boolean mayHaveUnreadParts(Download object) throws IOException {
        if (!object.isFromKepler()) {
            return false;
        }
        try {
            TargetAnswer head =
                    sender.head(SiteRequest.of("HEAD", object.key()).withHeader("x-amz-checksum-mode", "ENABLED"));
            return head.statusCode() / 100 == 2
                    && head.headers().map().keySet().stream()
                            .noneMatch(name -> Ascii.toLowerCase(name).startsWith("x-amz-checksum-"));
        } catch (ErrorAnswer error) {
            throw error.explained(site);
        }
    }

    /** The tags of an open object. It takes no request if the server has already said that there are none. */
    public Map<String, String> tags(Listed listed, Download object) throws IOException {
        return tags.areCounted() && !object.countsTags()
                ? Map.of()
                : unlessDeleted(listed, () -> tags.read(object.key(), object.etag(), object.countsTags()))
                        .orElse(Map.of());
    }

    /**
     * Empty if the object was deleted meanwhile.
     *
     * @param hadTags whether an earlier import has found some
     */
    public Optional<Map<String, String>> tags(Listed object, boolean hadTags) throws IOException {
        return unlessDeleted(object, () -> tags.read(object.key(), object.etag(), hadTags));
    }

    private <T> Optional<T> unlessDeleted(Listed object, Retry.Call<T> step) throws IOException {
        return ofObject(() -> {
            try {
                return Optional.of(step.run());
            } catch (ErrorAnswer error) {
                boolean isMissing = (error.status() == 404 && !error.is("NoSuchBucket"))
                        || error.is("NoSuchKey")
                        || error.is("MethodNotAllowed");
                if (!isMissing) {
                    throw error;
                } else if (isStillListed(object)) {
                    throw new InvalidRequestException(notFound() + error.getMessage(), error);
                }
                return Optional.empty();
            }
        });
    }

    /** A key that the listing has changed is no prefix of anything, but its page has it again. */
    private boolean isStillListed(Listed object) throws IOException {
        if (!PLAIN_KEY.matcher(object.key()).matches()) {
            Page again = list(object.page().prefix(), object.page().next());
            if (again.objects().stream().anyMatch(other -> other.key().equals(object.key()))) {
                return true;
            }
        }
        return lists(object.key());
    }

    /** An object with SSE-C gets a plain 400. */
    private <T> T ofObject(Retry.Call<T> step) throws IOException {
        try {
            return step.run();
        } catch (ErrorAnswer error) {
            throw error.status() == 400 && error.isUnclear() ? error.asRefusedFile(site) : explained(error);
        }
    }

    private <T> T ofBucket(Retry.Call<T> step) throws IOException {
        try {
            return step.run();
        } catch (ErrorAnswer error) {
            throw explained(error);
        }
    }

    private IOException explained(ErrorAnswer error) {
        return error.is("NoSuchBucket")
                ? new NotFoundException(site + " does not exist: " + error.getMessage(), error)
                : error.explained(site);
    }

    static String unquoted(String etag) {
        return etag.strip().replace("\"", "");
    }
}
