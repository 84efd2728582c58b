/**
 * Counts what buckets store, and holds writes to their quotas. Nothing here runs unless somebody asks, or writes to a bucket with a
 * quota.
 *
 * <pre>
 * write    QuotaGuard (what does it add?) → QuotaMeter (is there room?) → UsageStore (adds to the UsageRecord)
 * ask      UsageReports → UsageStore (the last count) → UsageCounter (if a Recount is due) → UsageListing
 * </pre>
 *
 * <p>Quotas are soft, because an exact counter would need a transaction over two registers for each put. Counts come on
 * demand, because a job that counted every bucket would make idle work grow with the buckets. The quota is in the
 * cached record of the bucket, so a write into a bucket without one sends nothing more.
 *
 * <p>A <i>count</i> lists the whole bucket. A further register has the result of the last count, and a sum of all
 * writes that nodes have reported ({@code UsageRecord}). The estimate is the count plus the growth of the sum since the
 * count began. A node reserves the growth of each write, and reports committed writes in batches ({@code QuotaMeter}).
 * A delete reports only that there was a change, because a running count may have seen the freed space. So the estimate
 * can be too high, and a node counts again before it refuses a write.
 */
@NullMarked
package io.keplerfs.files.usage;

import org.jspecify.annotations.NullMarked;
