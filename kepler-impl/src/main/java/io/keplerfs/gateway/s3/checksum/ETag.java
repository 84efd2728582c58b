package io.keplerfs.gateway.s3.checksum;

import com.google.common.base.CharMatcher;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.s3.S3Names;
import io.keplerfs.text.EncryptionRule;
import io.keplerfs.text.S3Notes;
import java.util.Collection;
import java.util.HexFormat;

/** Translates between the {@linkplain FileInfo#tag() tags} of the store and the ETags of S3. */
public final class ETag {
    private static final CharMatcher QUOTE_OR_BLANK = CharMatcher.anyOf("\" \t");

    private ETag() {}

    /** Without quotes. */
    public static String of(FileInfo file) {
        return S3Names.etagOf(file);
    }

    /**
     * As the clients of this bucket get it. The ETag of SSE-KMS looks like an MD5 and is none, which the clients of a bucket with a
     * {@linkplain EncryptionRule#isNative native rule} do not expect.
     */
    public static String of(FileInfo file, BucketInfo bucket) {
        String etag = of(file);
        return !etag.contains("-")
                        && hidesMd5(file.notes())
                        && BucketRules.of(bucket.settings()).hasNativeEncryption()
                ? etag + S3Names.NO_MD5
                : etag;
    }

    /** A file without a checksum has got its tag from a native writer. */
    private static boolean hidesMd5(Notes notes) {
        return notes.pairs().containsKey(S3Notes.CHECKSUM)
                && WrappedKey.in(notes)
                        .filter(key -> key.kind() == WrappingKey.Kind.KMS)
                        .isPresent();
    }

    public static String quoted(FileInfo file, BucketInfo bucket) {
        return quoted(of(file, bucket));
    }

    public static String quoted(String etag) {
        return '"' + etag + '"';
    }

    public static String unquoted(String text) {
        return QUOTE_OR_BLANK.trimFrom(text);
    }

    /** The tag that a client means by an ETag, with or without quotes. */
    public static String toTag(String text) {
        String etag = unquoted(text);
        return etag.endsWith(S3Names.NO_MD5) ? etag.substring(0, etag.length() - S3Names.NO_MD5.length()) : etag;
    }

    /** The MD5 of the binary ETags of the parts, and their number. Each ETag must be hexadecimal. */
    public static String ofParts(Collection<String> etags) {
        HexFormat hex = HexFormat.of();
        return hex.formatHex(ChecksumAlgorithm.MD5.digest(hex.parseHex(String.join("", etags)))) + "-" + etags.size();
    }
}
