package io.keplerfs.base.policy;

import java.util.Locale;
import java.util.Map;

/**
 * What a condition asks about a request.
 *
 * @param name of the header, parameter or tag. Empty for the other kinds
 */
public record ConditionKey(Kind kind, String name) {
    public enum Kind {
        USER,
        SOURCE_ADDRESS,
        SECURE_TRANSPORT,
        /** The time in ISO 8601. */
        CURRENT_TIME,
        /** The time in seconds since 1970. */
        EPOCH_TIME,
        /** A header, named in lower case. */
        HEADER,
        /** A parameter of a listing. */
        LIST_PARAMETER,
        VERSION_ID,
        /** A tag that the object has. */
        EXISTING_TAG,
        /** A tag that the request gives to the object. */
        REQUEST_TAG,
        /** The names of all tags that the request gives to the object. */
        REQUEST_TAG_NAMES
    }

    private static final String EXISTING_TAG = "s3:existingobjecttag/";
    private static final String REQUEST_TAG = "s3:requestobjecttag/";

    private static final Map<String, ConditionKey> FIXED = Map.ofEntries(
            entry("aws:username", Kind.USER, ""),
            entry("aws:userid", Kind.USER, ""),
            entry("aws:sourceip", Kind.SOURCE_ADDRESS, ""),
            entry("aws:securetransport", Kind.SECURE_TRANSPORT, ""),
            entry("aws:currenttime", Kind.CURRENT_TIME, ""),
            entry("aws:epochtime", Kind.EPOCH_TIME, ""),
            entry("aws:referer", Kind.HEADER, "referer"),
            entry("aws:useragent", Kind.HEADER, "user-agent"),
            entry("s3:if-match", Kind.HEADER, "if-match"),
            entry("s3:if-none-match", Kind.HEADER, "if-none-match"),
            entry("s3:prefix", Kind.LIST_PARAMETER, "prefix"),
            entry("s3:delimiter", Kind.LIST_PARAMETER, "delimiter"),
            entry("s3:max-keys", Kind.LIST_PARAMETER, "max-keys"),
            entry("s3:versionid", Kind.VERSION_ID, ""),
            entry("s3:requestobjecttagkeys", Kind.REQUEST_TAG_NAMES, ""));

    private static Map.Entry<String, ConditionKey> entry(String text, Kind kind, String name) {
        return Map.entry(text, new ConditionKey(kind, name));
    }

    /** Case matters only in the name of a tag. */
    static ConditionKey parse(String text) {
        String lower = text.toLowerCase(Locale.ROOT);
        ConditionKey fixed = FIXED.get(lower);
        if (fixed != null) {
            return fixed;
        } else if (lower.startsWith("s3:x-amz-")) {
            return new ConditionKey(Kind.HEADER, lower.substring("s3:".length()));
        } else if (lower.startsWith(EXISTING_TAG)) {
            return new ConditionKey(Kind.EXISTING_TAG, text.substring(EXISTING_TAG.length()));
        } else if (lower.startsWith(REQUEST_TAG)) {
            return new ConditionKey(Kind.REQUEST_TAG, text.substring(REQUEST_TAG.length()));
        }
        throw new MalformedPolicyException("the condition key " + text + " is not supported");
    }
}
