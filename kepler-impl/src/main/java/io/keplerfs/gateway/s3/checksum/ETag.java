package io.keplerfs.gateway.s3.checksum;

import com.google.common.base.CharMatcher;
import io.keplerfs.FileInfo;
import java.util.Collection;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Translates between the {@linkplain FileInfo#tag() tags} of the store and the ETags of S3. */
public final class ETag {
    /**
     * Ends the ETag of a file whose MD5 nobody has computed. Clients would take its bare version for an MD5, and report damage. They
     * do not check the ETag of a multipart object, and no real one has zero parts.
     */
    private static final String NO_MD5 = "-0";

    private static final CharMatcher QUOTE_OR_BLANK = CharMatcher.anyOf("\" \t");

    /** A native writer may give any tag, even one that cannot be in a header. */
    private static final Pattern OF_S3 = Pattern.compile("[0-9a-f]{32}(-[1-9][0-9]{0,4})?");

    private ETag() {}

    /** Without quotes. */
    public static String of(FileInfo file) {
        return OF_S3.matcher(file.notes().tag()).matches() ? file.tag() : file.etag() + NO_MD5;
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
        return etag.endsWith(NO_MD5) ? etag.substring(0, etag.length() - NO_MD5.length()) : etag;
    }

    /** The MD5 of the binary ETags of the parts, and their number. Each ETag must be hexadecimal. */
    public static String ofParts(Collection<String> etags) {
        HexFormat hex = HexFormat.of();
        return hex.formatHex(ChecksumAlgorithm.MD5.digest(hex.parseHex(String.join("", etags)))) + "-" + etags.size();
    }
}
