package io.keplerfs.gateway.s3.checksum;

import com.google.common.base.CharMatcher;
import io.keplerfs.FileInfo;
import io.keplerfs.base.s3.S3Names;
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

    public static String quoted(FileInfo file) {
        return quoted(of(file));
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
