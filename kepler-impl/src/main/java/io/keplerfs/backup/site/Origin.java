package io.keplerfs.backup.site;

import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.base.encryption.CopyNotes;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Says of which version a file at a target is the copy. A site stores its text with the file. That is one line of at most 200 ASCII
 * characters, with a blank between the fields:
 *
 * <pre>
 * format = 1 | fingerprint, 32 hex digits | SHA-256, 64 hex digits | milliseconds since 1970 | run, 16 hex digits | step
 * </pre>
 *
 * <p>Earlier releases refuse a copy with another field or another note. So a {@link CopySeal} takes the place of the first half of the
 * fingerprint, without which they compare the hashes. Leading zeros of the step, which they ignore, tell the kind of the seal.
 *
 * <p>The copy of a rebuilt or restored version has the date of the original, but never an earlier one than the copy
 * that it replaces. If that copy is at least five seconds newer than the original, the date is that of the rebuild or
 * restore. That is also the date of a restore to a time if the bucket or the site may have had a later state.
 * One leading zero of the step marks a MAC, and two mark a checksum.
 *
 * <p>The mirror of the setting {@code backup} adds a {@link VersionStamp}, and so does each mirror of a bucket with holds. S3 has it in a
 * header of its own, which earlier releases ignore. At KeplerFS, it follows the text after a blank.
 *
 * @param fingerprint see {@link Fingerprint}
 * @param sha256 of all bytes of the file
 * @param writtenAt the date of the version in its own cluster
 * @param mark how far the mirror had come when it made the copy
 */
public record Origin(
        String fingerprint,
        String sha256,
        Instant writtenAt,
        MirrorMark mark,
        Seal seal,
        Optional<VersionStamp> stamp) {
    /** What the first half of the fingerprint is. Without a seal, it stands for the id of the version. */
    public enum Seal {
        NONE(""),
        MAC("0"),
        CHECKSUM("00");

        private final String zeros;

        Seal(String zeros) {
            this.zeros = zeros;
        }

        private static Seal before(String step) {
            return Stream.of(values())
                    .filter(seal -> step.equals(seal.zeros + Long.parseLong(step)))
                    .findFirst()
                    .orElse(NONE);
        }
    }

    private static final Pattern TEXT =
            Pattern.compile("1 ([0-9a-f]{32}) ([0-9a-f]{64}) (-?[0-9]{1,18}) ([0-9a-f]{16}) ([0-9]{1,18})(?: (.+))?");

    public Origin(String fingerprint, String sha256, Instant writtenAt, MirrorMark mark) {
        this(fingerprint, sha256, writtenAt, mark, Seal.NONE);
    }

    public Origin(String fingerprint, String sha256, Instant writtenAt, MirrorMark mark, Seal seal) {
        this(fingerprint, sha256, writtenAt, mark, seal, Optional.empty());
    }

    public Origin withStamp(Optional<VersionStamp> other) {
        return new Origin(fingerprint, sha256, writtenAt, mark, seal, other);
    }

    public Origin withSeal(Seal kind, String digits) {
        return new Origin(digits + fingerprint.substring(CopyNotes.HALF), sha256, writtenAt, mark, kind, stamp);
    }

    /** The hold of the original. Empty if the copy does not tell it. */
    public Optional<Hold> hold() {
        return stamp.map(VersionStamp::hold);
    }

    public boolean hasFirmerHoldThan(FileInfo file, Instant now) {
        return new HoldMerge(file.notes().hold(), hold().orElse(Hold.NONE), now).isWeakerHere();
    }

    public String sealDigits() {
        return fingerprint.substring(0, CopyNotes.HALF);
    }

    public String toText() {
        return toTextWithoutStamp() + stamp.map(known -> " " + known.toText()).orElse("");
    }

    public String toTextWithoutStamp() {
        return "1 " + fingerprint + " " + sha256 + " " + writtenAt.toEpochMilli() + " " + mark.run() + " " + seal.zeros
                + mark.step();
    }

    /** Tells bytes and description, which a restore keeps. An index names a copy by it. */
    public String identity() {
        return sha256.substring(0, 16) + fingerprint.substring(16);
    }

    /** Whether an {@link #identity} is that of a copy with the type, metadata and notes of this file. */
    public static boolean namesDescription(String identity, FileInfo file) {
        return identity.endsWith(Fingerprint.of(file).substring(CopyNotes.HALF));
    }

    /** Whether an {@link #identity} is that of a copy with these bytes. */
    public static boolean namesBytes(String identity, String sha256) {
        return identity.startsWith(sha256.substring(0, 16));
    }

    /** Empty if this is no text of an origin. The file then counts as one that no mirror has written. */
    public static Optional<Origin> parse(String text) {
        Matcher fields = TEXT.matcher(text);
        if (!fields.matches()) {
            return Optional.empty();
        }
        Optional<VersionStamp> stamp = Optional.ofNullable(fields.group(6)).flatMap(VersionStamp::parse);
        return stamp.isPresent() || fields.group(6) == null
                ? Optional.of(new Origin(
                        fields.group(1),
                        fields.group(2),
                        Instant.ofEpochMilli(Long.parseLong(fields.group(3))),
                        new MirrorMark(fields.group(4), Long.parseLong(fields.group(5))),
                        Seal.before(fields.group(5)),
                        stamp))
                : Optional.empty();
    }
}
