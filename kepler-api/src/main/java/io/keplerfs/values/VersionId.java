package io.keplerfs.values;

import io.keplerfs.text.Excerpt;
import java.util.HexFormat;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Identifies one write of one file, and the version that it makes. Its text is the file's etag.
 *
 * <p>A write can be repeated with the same id if its outcome is unknown ({@link io.keplerfs.IndeterminateException}).
 * It then happens once at most.
 *
 * <p>An id can contain the time at which it was made. A file keeps the outcomes of only its latest writes. The time tells
 * that none of the dropped ones was this one, so that a retry has a definite outcome. Such an id is a UUID of version 8 (RFC 9562) with milliseconds since 1970 in
 * the first 48 bits, {@code 0x84b9} in the next 16, and 62 random bits. Any other UUID is allowed, too.
 *
 * @param uuid 16 bytes of any value except zero
 */
public record VersionId(UUID uuid) implements Comparable<VersionId> {
    /** Stands for "no version" in formats that always contain an id. All its bits are zero, and no write has it. */
    public static final VersionId NONE = new VersionId(new UUID(0, 0));

    private static final long TIMED = 0x84b9;
    private static final long TIMED_MASK = 0xFFFF;
    private static final int MILLIS_SHIFT = 16;
    private static final long VARIANT = 0x8000_0000_0000_0000L;
    private static final long RANDOM_MASK = 0x3FFF_FFFF_FFFF_FFFFL;

    public VersionId {
        Objects.requireNonNull(uuid, "uuid");
    }

    /**
     * Parses 32 hexadecimal digits.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static VersionId parse(String text) {
        if (text.length() != 32) {
            throw new IllegalArgumentException("a version id is 32 hexadecimal digits, not '" + Excerpt.of(text) + "'");
        }
        try {
            return new VersionId(new UUID(
                    Long.parseUnsignedLong(text.substring(0, 16), 16), Long.parseUnsignedLong(text.substring(16), 16)));
        } catch (NumberFormatException notHex) {
            throw new IllegalArgumentException(
                    "a version id is 32 hexadecimal digits, not '" + Excerpt.of(text) + "'", notHex);
        }
    }

    /**
     * Makes an id with a time. No attempt of the write may be earlier.
     *
     * @param millis milliseconds since 1970
     * @param random a random number, of which 62 bits are used
     */
    public static VersionId notBefore(long millis, long random) {
        if (millis < 0 || millis >>> (Long.SIZE - MILLIS_SHIFT) != 0) {
            throw new IllegalArgumentException(
                    millis + " milliseconds since 1970 do not fit into a version id: allowed are 0 to 2^48 - 1");
        }
        return new VersionId(new UUID((millis << MILLIS_SHIFT) | TIMED, VARIANT | (random & RANDOM_MASK)));
    }

    /** The time at which the id was made, in milliseconds since 1970. Empty if the id contains none. */
    public OptionalLong notBeforeMillis() {
        long high = uuid.getMostSignificantBits();
        return (high & TIMED_MASK) == TIMED && uuid.variant() == 2
                ? OptionalLong.of(high >>> MILLIS_SHIFT)
                : OptionalLong.empty();
    }

    @Override
    public int compareTo(VersionId other) {
        return new NodeId(uuid).compareTo(new NodeId(other.uuid));
    }

    /** 32 lower-case hexadecimal digits. */
    @Override
    public String toString() {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(uuid.getMostSignificantBits()).concat(hex.toHexDigits(uuid.getLeastSignificantBits()));
    }
}
