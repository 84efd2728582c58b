package io.keplerfs.access;

import com.google.common.hash.HashFunction;
import io.keplerfs.base.wire.WireWriter;
import java.util.Optional;

/**
 * What the signature of a link for uploads covers.
 *
 * @param file maker, file and end of the link. It names no version
 * @param maxBytes the size of the largest file that the link takes
 */
public record UploadLink(SignedLink file, long maxBytes) {
    /** Only a link for uploads has this query parameter. */
    public static final String MAX_BYTES = "maxBytes";

    /** No key has this id, so the signature fits no link for reading. */
    private static final String PURPOSE = "$upload";

    public UploadLink(String by, String space, String key, long expires, long maxBytes) {
        this(new SignedLink(by, space, key, Optional.empty(), expires), maxBytes);
    }

    /** @param secretOfMaker keeps the link invalid if a later key gets the same id */
    String signature(HashFunction hmac, String secretOfMaker) {
        byte[] signed = new WireWriter()
                .text(PURPOSE)
                .text(file.by())
                .text(secretOfMaker)
                .text(file.bucket())
                .text(file.key())
                .int64(file.expires())
                .int64(maxBytes)
                .toBytes();
        return hmac.hashBytes(signed).toString();
    }

    /** Path and query of the link. */
    String path(String signature) {
        return file.path(signature) + "&" + MAX_BYTES + "=" + maxBytes;
    }
}
