package io.keplerfs.inner;

import io.keplerfs.BucketInfo;

/**
 * A bucket as one write has left its record.
 *
 * @param number rises with each change of that record, whatever the clocks of the nodes say
 */
public record BucketRevision(BucketInfo info, long number) {
    /** Stands for the number where an earlier release or an adoption has stored none. */
    public static final long UNKNOWN = 0;
}
