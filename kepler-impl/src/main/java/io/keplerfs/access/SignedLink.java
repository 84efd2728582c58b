package io.keplerfs.access;

import com.google.common.hash.HashFunction;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.VersionId;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;

/**
 * What the signature of a link covers.
 *
 * <p>Two values are derived from a cluster secret, each as lower-case base32 of 20 bytes of HKDF-SHA256 without a salt.
 * With the info {@code keplerfs root key 1} it is the secret of the root key. With {@code keplerfs link key 1} its
 * ASCII bytes are the key for links. The signature of a link is the hexadecimal HMAC-SHA256 of:
 *
 * <pre>
 * text id of the maker | text its secret, empty unless it is a stored key | text bucket | text key | text version, or empty | long expires, s since 1970
 * </pre>
 *
 * <p>The link to a re-created bucket has the time of its space in the query.
 *
 * @param by id of the key that made the link
 * @param bucket the {@linkplain BucketNames space} of the bucket, so that the link shows no file of a later namesake
 * @param version the only version that the link shows, or empty for the current one
 * @param expires end of the link, in seconds since 1970
 */
public record SignedLink(String by, String bucket, String key, Optional<VersionId> version, long expires) {
    /** A link cannot be revoked by itself, only with its key. */
    static final Duration MAX_LIFETIME = Duration.ofDays(7);

    /** Signs the links of an embedded node. */
    public interface Signer {
        /** For a node without a gateway. */
        Signer NONE = path -> {
            throw new InvalidRequestException("this node runs no HTTP gateway, so a link would lead nowhere");
        };

        /** Puts the address of the gateway before the path. */
        URI link(LinkPath path) throws KeplerException;

        /** Makes path and query of one link. */
        interface LinkPath {
            String signedBy(Authenticator authenticator) throws KeplerException;
        }
    }

    /** @param secretOfMaker keeps the link invalid if a later key gets the same id */
    String signature(HashFunction hmac, String secretOfMaker) {
        byte[] signed = new WireWriter()
                .text(by)
                .text(secretOfMaker)
                .text(bucket)
                .text(key)
                .text(version.map(VersionId::toString).orElse(""))
                .int64(expires)
                .toBytes();
        return hmac.hashBytes(signed).toString();
    }

    /** Path and query of the link. */
    String path(String signature) {
        long since = BucketNames.sinceOf(bucket);
        String file = "/v1/files/" + BucketNames.bucketOf(bucket) + "/" + PercentEncoding.ofKey(key);
        return file + (file.contains("?") ? "&" : "?")
                + version.map(id -> "version=" + id + "&").orElse("") + (since > 0 ? "since=" + since + "&" : "")
                + "by=" + by + "&expires=" + expires
                + "&signature=" + signature;
    }
}
