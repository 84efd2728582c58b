package io.keplerfs.text;

import java.util.regex.Pattern;

/** Keeps an encryption key out of messages and logs when somebody has pasted it in place of its name. */
public final class KeyNames {
    /** 16 bytes or more in base64, base64url or hex. An ARN or a UUID has no such run. */
    private static final Pattern KEY = Pattern.compile("[\\w+/-]{22}=|[A-Za-z0-9+/]{32}|^[\\w-]{43}$");

    /** As {@code openssl rand -base64 32} prints one. A path may have lost a doubled slash of it. */
    private static final Pattern IN_TEXT = Pattern.compile("[A-Za-z0-9+/]{41,43}=(?![\\w/])");

    private static final String HIDDEN = "(hidden: it looks like a key)";

    private KeyNames() {}

    /** For a message that quotes what somebody has typed. */
    public static String withoutKeys(String text) {
        return IN_TEXT.matcher(text).replaceAll(HIDDEN);
    }

    public static boolean looksLikeKey(String name) {
        return KEY.matcher(name).find();
    }

    /** The name, or a placeholder if it may be a key. */
    public static String shown(String name) {
        return looksLikeKey(name) ? HIDDEN : name;
    }
}
