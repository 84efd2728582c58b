package io.keplerfs.gateway.s3.protocol;

import io.keplerfs.Notes;
import io.keplerfs.text.S3Notes;
import java.util.Optional;

/**
 * Names the pairs of the {@link Notes} in which S3 keeps what it knows about an object or a multipart upload. A file of the native
 * API has none of them.
 *
 * <p>The tag of an object is its ETag without quotes. {@code s3.encryption} is a {@code WrappedKey} of the kind
 * {@code S3}, {@code KMS} or {@code CUSTOMER}. Two more notes have a format:
 *
 * <pre>
 * s3.tags         a JSON object of texts
 * s3.checksum     algorithm ":" base64 of the value [ "-" number of parts ]
 * </pre>
 */
public enum ObjectNote {
    OWNER(S3Notes.OWNER),
    ACL(S3Notes.ACL),
    /** A JSON object. */
    TAGS(S3Notes.TAGS),
    /** Present and empty once a client has set the legal hold, on or off. Until then S3 shows none. */
    LEGAL_HOLD("s3.legal-hold"),
    /** Missing for STANDARD. */
    STORAGE_CLASS("s3.class"),

    CACHE_CONTROL("s3.cache-control"),
    CONTENT_DISPOSITION("s3.content-disposition"),
    CONTENT_ENCODING("s3.content-encoding"),
    CONTENT_LANGUAGE("s3.content-language"),
    EXPIRES("s3.expires"),
    REDIRECT_LOCATION("s3.redirect"),

    /** As {@link io.keplerfs.gateway.s3.checksum.Checksum#toString}. {@link io.keplerfs.gateway.s3.encryption.Encryption#conceal} has changed the value. */
    CHECKSUM(S3Notes.CHECKSUM),
    /** The wrapped data key. */
    ENCRYPTION(S3Notes.ENCRYPTION),
    /** Present and empty if the bytes came in parts. Each of them then has a {@link io.keplerfs.gateway.s3.encryption.PartTag}. */
    MULTIPART(S3Notes.MULTIPART),

    /** Only of an upload: the user that began it. */
    INITIATOR("s3.initiator"),
    /** Only of an upload: the algorithm that each part needs. */
    CHECKSUM_ALGORITHM("s3.checksum-algorithm"),
    /** Only of an upload: how the checksums of the parts are combined. */
    CHECKSUM_TYPE("s3.checksum-type");

    private final String pairName;

    ObjectNote(String pairName) {
        this.pairName = pairName;
    }

    public Optional<String> in(Notes notes) {
        return Optional.ofNullable(notes.pairs().get(pairName));
    }

    public Notes set(Notes notes, String value) {
        return notes.with(pairName, value);
    }

    public Notes remove(Notes notes) {
        return notes.pairs().containsKey(pairName) ? notes.without(pairName) : notes;
    }

    /** Gives the target the value that the source has, or none. */
    public Notes copy(Notes source, Notes target) {
        return in(source).map(value -> set(target, value)).orElseGet(() -> remove(target));
    }
}
