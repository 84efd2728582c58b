package io.keplerfs.follow.s3;

import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.wire.Xml;
import io.keplerfs.follow.mirror.Site;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.work.Retry;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reads a plain bucket at any server with the API of S3. It sends only GET and HEAD, and takes every name as it is. Its failures are
 * those of a {@link Site}. Thread-safe.
 */
public final class S3Source {
    /** These say with each object whether it has tags, to a key that may read them. */
    private static final Set<String> COUNT_TAGS = Set.of("MinIO", "AmazonS3");

    /** What is known of the tags at this server. */
    private enum Tagging {
        UNKNOWN,
        COUNTED,
        UNSUPPORTED
    }

    /**
     * One line of a listing.
     *
     * @param etag without quotes
     */
    public record Listed(String key, long sizeBytes, String etag, Instant modifiedAt) {}

    /** @param next continues the listing. Empty on the last page */
    public record Page(List<Listed> objects, Optional<String> next) {}

    /**
     * One object, whose bytes are on their way.
     *
     * @param etag without quotes
     * @param description its notes have the headers that the S3 endpoint keeps, and no tags
     * @param usesKms whether the ETag says nothing of the bytes for that reason
     * @param countsTags whether the server has said that the object has tags
     */
    public record Download(
            String key,
            long sizeBytes,
            String etag,
            Site.Description description,
            boolean usesKms,
            boolean countsTags,
            InputStream bytes)
            implements Closeable {
        @Override
        public void close() throws IOException {
            bytes.close();
        }
    }

    private final TargetLink link;
    private final String site;
    private final String address;
    private final S3Sender sender;
    private final SiteListing listing;
    private volatile Tagging tagging = Tagging.UNKNOWN;

    /** Sends no request yet. The caller closes the link. */
    public S3Source(TargetLink link, String bucket) {
        S3Address place = S3Address.of(link.target().url(), bucket);
        this.link = link;
        this.site = "bucket " + bucket + " of the source " + link.target();
        this.address = place.host() + place.root();
        this.sender = new S3Sender(link, place, site, S3Site.STALL);
        this.listing = new SiteListing(sender, S3Site.PAGE_KEYS, place.isAws());
    }

    /** Host and path of the bucket. */
    public String address() {
        return address;
    }

    /** Lists the current objects, in the order of the server. */
    public Page list(String prefix, Optional<String> next) throws IOException {
        ServerPage page = ofBucket(() -> listing.objects(prefix, next));
        return new Page(
                page.lines().stream()
                        .map(line -> new Listed(
                                line.name(),
                                line.object().sizeBytes(),
                                unquoted(line.etag()),
                                line.object().arrivedAt()))
                        .toList(),
                page.next().map(SiteRequest::query));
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

    /** Opens the current version, which may be newer than the listed one. Empty if the object was deleted meanwhile. */
    public Optional<Download> open(Listed object) throws IOException {
        SiteRequest get = SiteRequest.of("GET", object.key());
        Optional<HttpResponse<InputStream>> answer =
                unlessDeleted(object.key(), () -> sender.send(get, opened -> opened));
        if (answer.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(download(object, get, answer.get()));
        } catch (IOException | RuntimeException failure) {
            answer.get().body().close();
            throw failure;
        }
    }

    private Download download(Listed object, SiteRequest get, HttpResponse<InputStream> answer) throws IOException {
        ObjectHead head = answer.headers().firstValue("Content-Length").isPresent()
                ? new ObjectHead(answer.statusCode(), answer.headers())
                : ofObject(() -> ObjectHead.of(sender, object.key(), Optional.empty()));
        String etag = unquoted(head.etag());
        boolean isListedVersion = etag.equals(object.etag());
        if (isListedVersion ? head.sizeBytes() != object.sizeBytes() : EscapedNames.isUnsafe(object.key())) {
            // What cleans a path turns a//b into a/b.
            throw new InvalidRequestException(site + " answers with another object than it has listed under this key");
        }
        Site.Description description = PlainHeaders.describe(head.headers());
        if (head.sizeBytes() == 0) {
            S3Sender.bytes(answer); // a connection is used again only after its end
        }
        return new Download(
                object.key(),
                head.sizeBytes(),
                etag,
                description,
                head.headers()
                        .firstValue("x-amz-server-side-encryption")
                        .orElse("")
                        .startsWith("aws:kms"),
                !head.headers().firstValue("x-amz-tagging-count").orElse("0").equals("0"),
                link.paced(new ObjectContent(sender, get, head, description, site).continuing(answer.body())));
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
                HttpResponse<InputStream> part = sender.head(
                        SiteRequest.of("HEAD", object.key()).withParameter("partNumber", Integer.toString(number)));
                long sizeBytes =
                        part.headers().firstValueAsLong("Content-Length").orElse(-1);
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

    /** As {@link #tags(String)}, but without a request if the server has already said that there are none. */
    public Map<String, String> tags(Download object) throws IOException {
        return tagging == Tagging.COUNTED && !object.countsTags()
                ? Map.of()
                : tags(object.key()).orElse(Map.of());
    }

    /** Empty if the object was deleted meanwhile. */
    public Optional<Map<String, String>> tags(String key) throws IOException {
        return tagging == Tagging.UNSUPPORTED ? Optional.of(Map.of()) : unlessDeleted(key, () -> readTags(key));
    }

    private Map<String, String> readTags(String key) throws IOException {
        Map<String, String> tags = new TreeMap<>();
        try {
            Xml document = sender.document(SiteRequest.of("GET", key).withParameter("tagging", ""), "Tagging");
            for (Xml tag :
                    document.child("TagSet").map(set -> set.children("Tag")).orElse(List.of())) {
                tags.put(tag.text("Key").orElse(""), tag.text("Value").orElse(""));
            }
            tagging = COUNT_TAGS.contains(sender.server()) ? Tagging.COUNTED : Tagging.UNKNOWN;
        } catch (ErrorAnswer error) {
            if (error.is("AccessDenied")) {
                throw new ForbiddenException(
                        site + " does not show the tags. Allow s3:GetObjectTagging, or import with --tags none: "
                                + error.getMessage(),
                        error);
            } else if (error.isNotImplemented()) {
                tagging = Tagging.UNSUPPORTED;
            } else if (!error.is("NoSuchTagSet") && !error.is("NoSuchTagSetError")) {
                throw error;
            }
        }
        return tags;
    }

    private <T> Optional<T> unlessDeleted(String key, Retry.Call<T> step) throws IOException {
        return ofObject(() -> {
            try {
                return Optional.of(step.run());
            } catch (ErrorAnswer error) {
                boolean isMissing = error.is("NoSuchKey") || error.is("MethodNotAllowed");
                if (isMissing && !lists(key)) {
                    return Optional.empty();
                }
                throw isMissing ? error.asRefusedFile(site) : error;
            }
        });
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

    private static String unquoted(String etag) {
        return etag.strip().replace("\"", "");
    }
}
