package io.keplerfs.text;

import java.util.Map;

/**
 * Names the notes of a bucket that hold its expiry rules, for those who copy or guard settings.
 *
 * <p>The note of the round has the times of the last and the next run, in milliseconds.
 */
public final class ExpiryNote {
    public static final String RULES = "kepler.expiry";

    /** The cluster writes this note in each round, so no copy of a bucket keeps it. It is empty while the first round is due. */
    public static final String ROUND = "kepler.expiry-round";

    /** The name of an application follows. Such a note lists the rules that its properties have set, or have given up. */
    public static final String OF_APPLICATION = "kepler.expiry-of:";

    /** A note that begins otherwise is a user's own. */
    public static final String HEAD = "expiry/1";

    private ExpiryNote() {}

    /** The text of the rules. Empty if there are none. */
    public static String in(Map<String, String> notes) {
        String note = notes.getOrDefault(RULES, "");
        return note.startsWith(HEAD) ? note : "";
    }

    /** Whether a note has rules of either kind. A restore writes those last, because they would expire what it has yet to replace. */
    public static boolean hasRules(String name) {
        return name.equals(RULES) || name.equals(S3Notes.LIFECYCLE);
    }
}
