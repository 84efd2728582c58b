package io.keplerfs.follow.mirror;

import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says of which version a file at a target is the copy. A site stores its text with the file. That is one line of at most 200 ASCII
 * characters, with a blank between the fields:
 *
 * <pre>
 * format = 1 | fingerprint, 32 hex digits | SHA-256, 64 hex digits | milliseconds since 1970 | run, 16 hex digits | step
 * </pre>
 *
 * @param fingerprint see {@link Fingerprint}
 * @param sha256 of all bytes of the file
 * @param writtenAt the date of the version in its own cluster
 * @param mark how far the mirror had come when it made the copy
 */
public record Origin(String fingerprint, String sha256, Instant writtenAt, MirrorMark mark) {
    private static final Pattern TEXT =
            Pattern.compile("1 ([0-9a-f]{32}) ([0-9a-f]{64}) (-?[0-9]{1,18}) ([0-9a-f]{16}) ([0-9]{1,18})");

    public String toText() {
        return "1 " + fingerprint + " " + sha256 + " " + writtenAt.toEpochMilli() + " " + mark.run() + " "
                + mark.step();
    }

    /** Tells bytes and description, which a restore keeps. An index names a copy by it. */
    String identity() {
        return sha256.substring(0, 16) + fingerprint.substring(16);
    }

    /** Empty if this is no text of an origin. The file then counts as one that no mirror has written. */
    public static Optional<Origin> parse(String text) {
        Matcher fields = TEXT.matcher(text);
        return fields.matches()
                ? Optional.of(new Origin(
                        fields.group(1),
                        fields.group(2),
                        Instant.ofEpochMilli(Long.parseLong(fields.group(3))),
                        new MirrorMark(fields.group(4), Long.parseLong(fields.group(5)))))
                : Optional.empty();
    }
}
