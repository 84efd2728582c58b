package io.keplerfs.jdbc;

import io.keplerfs.inner.UploadPath;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells which bucket a key of {@code store} was made for, so that a missing file of another cluster differs from a deleted one. The UUID
 * of such a key has the version 8 of RFC 9562. It ends with the stamp, and its other 90 bits are random.
 *
 * @param bits the low bits of the millisecond in which the bucket was created
 */
record KeyStamp(int bits) {
    private static final Pattern END_OF_KEY = Pattern.compile(
            "\\p{XDigit}{8}-\\p{XDigit}{4}-8\\p{XDigit}{3}-\\p{XDigit}{4}-\\p{XDigit}{4}(\\p{XDigit}{8})(\\.\\w+)?\\z");

    private static final long VERSION_BITS = 0xf000;
    private static final long VERSION_8 = 0x8000;

    static KeyStamp ofBucket(Instant createdAt) {
        return new KeyStamp((int) createdAt.toEpochMilli());
    }

    /** Empty for a key that the application or an earlier release has made. */
    static Optional<KeyStamp> in(String key) {
        Matcher end = END_OF_KEY.matcher(key);
        return UploadPath.isPossibleKey(key) && end.find()
                ? Optional.of(new KeyStamp(Integer.parseUnsignedInt(end.group(1), 16)))
                : Optional.empty();
    }

    UUID newId() {
        UUID random = UUID.randomUUID();
        return new UUID(
                (random.getMostSignificantBits() & ~VERSION_BITS) | VERSION_8,
                (random.getLeastSignificantBits() & (-1L << Integer.SIZE)) | Integer.toUnsignedLong(bits));
    }
}
