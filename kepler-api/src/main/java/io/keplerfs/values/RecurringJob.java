package io.keplerfs.values;

import java.time.Instant;
import java.util.Optional;

/**
 * The health of one job that a node repeats in the background, since the start of that node. The log of the node has the reason
 * of failures that repeat.
 *
 * @param name such as {@code garbage-collection}. Another release may have other jobs
 * @param lastSuccess when the last run ended without a failure, also if it found nothing to do. Empty if none has yet
 * @param failures runs that have failed
 * @param consecutiveFailures runs that have failed since the last success
 */
public record RecurringJob(String name, Optional<Instant> lastSuccess, long failures, long consecutiveFailures) {}
