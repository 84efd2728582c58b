package io.keplerfs.backup.s3;

import io.keplerfs.ForbiddenException;
import io.keplerfs.follow.targets.TargetAnswer;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reads the tags of objects at a source. A server without tags, such as Google, refuses the call in one of several ways, or sends the
 * object instead. Where tags are known to exist, such a refusal is a failure. Thread-safe.
 */
final class SourceTags {
    /** These say with each object whether it has tags, to a key that may read them. */
    private static final Set<String> COUNT_TAGS = Set.of("MinIO", "AmazonS3");

    /** S3 allows ten tags, each with less than 2 KB. */
    private static final int MAX_DOCUMENT_BYTES = 256 << 10;

    /** What is known of the tags at this server. */
    private enum Support {
        UNKNOWN,
        SHOWN,
        COUNTED,
        NONE
    }

    private final S3Sender sender;
    private final String site;
    private volatile Support support = Support.UNKNOWN;

    SourceTags(S3Sender sender, String site) {
        this.sender = sender;
        this.site = site;
    }

    /** Whether an object without the header {@code x-amz-tagging-count} has no tags. */
    boolean areCounted() {
        return support == Support.COUNTED;
    }

    /** @param areExpected whether the object is known to have, or to have had, tags */
    Map<String, String> read(String key, String etag, boolean areExpected) throws IOException {
        if (support == Support.NONE) {
            return Map.of();
        }
        SiteRequest request = SiteRequest.of("GET", key).withParameter("tagging", "");
        boolean mayLackTags = support == Support.UNKNOWN && !areExpected;
        try {
            Optional<Xml> document = sender.send(request, answer -> document(request, answer, etag, mayLackTags));
            support = document.isEmpty()
                    ? Support.NONE
                    : COUNT_TAGS.contains(sender.server()) ? Support.COUNTED : Support.SHOWN;
            return document.map(SourceTags::tagsIn).orElse(Map.of());
        } catch (ErrorAnswer error) {
            if (error.is("AccessDenied")) {
                throw new ForbiddenException(
                        site + " does not show the tags. Allow s3:GetObjectTagging, or import with --tags none: "
                                + error.getMessage(),
                        error);
            } else if (error.isNotImplemented() && support == Support.UNKNOWN) {
                support = Support.NONE;
            } else if (!error.is("NoSuchTagSet")
                    && !error.is("NoSuchTagSetError")
                    && !(mayLackTags && isUnknownCall(error))) {
                throw error;
            }
            return Map.of();
        }
    }

    /** One object may be the cause too, so the next one is asked again. */
    private static boolean isUnknownCall(ErrorAnswer error) {
        return error.isUnclear() && (error.status() == 400 || error.status() == 405);
    }

    /** Empty if the server has ignored the parameter, and sends the object. */
    private static Optional<Xml> document(SiteRequest request, TargetAnswer answer, String etag, boolean mayLackTags)
            throws IOException {
        try (InputStream body = answer.body()) {
            Xml document = S3Sender.parse(body.readNBytes(MAX_DOCUMENT_BYTES));
            ObjectHead head = new ObjectHead(answer.statusCode(), answer.headers());
            boolean isObject = (!etag.isEmpty()
                            && S3Source.unquoted(head.etag()).equals(etag))
                    || head.headers().firstValue("x-goog-stored-content-length").isPresent();
            if (document.name().equals("Tagging")) {
                return Optional.of(document);
            } else if (isObject && mayLackTags) {
                return Optional.empty();
            } else if (document.name().equals("Error")) {
                throw new ErrorAnswer(request, answer.statusCode(), answer.headers(), document);
            }
            throw new IOException("its answer is no Tagging of S3. If it has no tags, import with --tags none");
        }
    }

    /** An old MinIO shows one empty tag in place of none. */
    private static Map<String, String> tagsIn(Xml document) {
        Map<String, String> tags = new TreeMap<>();
        for (Xml tag : document.child("TagSet").map(set -> set.children("Tag")).orElse(List.of())) {
            tags.put(tag.text("Key").orElse(""), tag.text("Value").orElse(""));
        }
        tags.remove("");
        return tags;
    }
}
