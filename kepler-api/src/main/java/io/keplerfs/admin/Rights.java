package io.keplerfs.admin;

import io.keplerfs.text.Excerpt;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What an access key may do in which buckets. Start from {@link #NONE}.
 *
 * @param grants the rights, each once
 */
public record Rights(List<Grant> grants) {
    /** The pattern for every bucket. */
    public static final String EVERY_BUCKET = "*";

    /** Every node keeps the rights of all keys in memory. */
    private static final int MAX_GRANTS = 100;

    /** No right at all. */
    public static final Rights NONE = new Rights(List.of());

    /**
     * One right in some buckets.
     *
     * @param right what the key may do
     * @param pattern the name of a bucket, or the start of names and a star, such as {@code logs-*}. {@link Right#OPERATE} and
     *     {@link Right#OFFLINE} take only {@code *}
     */
    public record Grant(Right right, String pattern) {
        private static final Pattern VALID =
                Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]|([a-z0-9][a-z0-9.-]{0,61})?\\*");

        /** @throws IllegalArgumentException if the pattern is invalid */
        public Grant {
            if (!VALID.matcher(pattern).matches()) {
                throw new IllegalArgumentException("'" + Excerpt.of(pattern)
                        + "' names no buckets. Write the name of a bucket, the start of names such as logs-*, or *");
            } else if (!right.isForBuckets() && !pattern.equals(EVERY_BUCKET)) {
                throw new IllegalArgumentException("the right " + right.word()
                        + " is for the whole cluster. Its pattern must be *, not '" + Excerpt.of(pattern) + "'");
            }
        }

        private boolean covers(String bucket) {
            return pattern.endsWith("*")
                    ? bucket.regionMatches(0, pattern, 0, pattern.length() - 1)
                    : pattern.equals(bucket);
        }
    }

    /** @throws IllegalArgumentException if there are more than 100 grants */
    public Rights {
        grants = grants.stream()
                .distinct()
                .sorted(Comparator.comparing(Grant::right).thenComparing(Grant::pattern))
                .toList();
        if (grants.size() > MAX_GRANTS) {
            throw new IllegalArgumentException(grants.size() + " rights are too many for one key, allowed are "
                    + MAX_GRANTS + ". Use patterns such as logs-*");
        }
    }

    /** Adds a right in the buckets of a {@linkplain Grant pattern}. */
    public Rights with(Right right, String pattern) {
        return new Rights(Stream.concat(grants.stream(), Stream.of(new Grant(right, pattern)))
                .toList());
    }

    /** Whether the key has this right in the bucket. Pass {@link #EVERY_BUCKET} to ask about the whole cluster. */
    public boolean allows(Right right, String bucket) {
        for (Grant grant : grants) {
            if (grant.right() == right && grant.covers(bucket)) {
                return true;
            }
        }
        return false;
    }

    /** The patterns of the buckets in which the key has this right. */
    public List<String> patterns(Right right) {
        return grants.stream()
                .filter(grant -> grant.right() == right)
                .map(Grant::pattern)
                .toList();
    }
}
