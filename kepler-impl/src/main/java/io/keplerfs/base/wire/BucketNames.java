package io.keplerfs.base.wire;

import java.util.regex.Pattern;

/** Says which names a bucket can have. They need no escaping in a URL. */
public final class BucketNames {
    /** Follows a refused name in a message. */
    public static final String REFUSAL = " is not a bucket name. It needs 3 to 63 characters of a-z 0-9 . -,"
            + " begins and ends with a letter or digit, and has no '..'";

    private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");

    private BucketNames() {}

    public static boolean isValid(String name) {
        return NAME.matcher(name).matches() && !name.contains("..");
    }
}
