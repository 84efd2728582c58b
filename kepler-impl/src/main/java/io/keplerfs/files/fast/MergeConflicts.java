package io.keplerfs.files.fast;

import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.spi.RegisterRow;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the versions that have lost in a merge and that this node owns, for its health. Confined to the loop, except for {@link #report}. */
public final class MergeConflicts {
    private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(10);

    /** A count reads all conflicts of this node, and may take a hundredth of its time. */
    private static final int PAUSE_PER_WORK = 100;

    private static final int NAMED_BUCKETS = 5;
    private static final Logger log = LoggerFactory.getLogger(MergeConflicts.class);

    private final NodeContext node;
    private volatile Optional<String> report = Optional.empty();

    public MergeConflicts(NodeContext node) {
        this.node = node;
    }

    /** Empty if the last count has found none. */
    public Optional<String> report() {
        return report;
    }

    /** Counts now, and again after each pause. Call it once. */
    public void start() {
        long beganNanos = node.loop().nanoTime();
        Map<String, Long> byBucket = new TreeMap<>();
        CompletableFuture<Void> counted = node.disk().forEachPage(ConflictRecord.CONFLICTS, rows -> {
            rows.stream()
                    .filter(this::counts)
                    .map(row -> BucketNames.bucketOf(
                            ConflictRecord.fileOf(row.key().key()).bucket()))
                    .forEach(bucket -> byBucket.merge(bucket, 1L, Long::sum));
            return CompletableFuture.completedFuture(null);
        });
        node.loop().when(counted, (done, failure) -> {
            if (failure == null) {
                publish(byBucket);
            } else {
                log.debug("the conflicts cannot be counted now: {}", failure.toString());
            }
            node.loop()
                    .schedule(
                            SHORTEST_PAUSE.plusNanos(
                                    PAUSE_PER_WORK * (node.loop().nanoTime() - beganNanos)),
                            this::start);
        });
    }

    private boolean counts(RegisterRow row) {
        return node.views().ownersOf(row.key()).owners().contains(node.rpc().self())
                && ConflictRecord.fromBytes(RegisterValue.decode(row.value()).payload())
                        .isOfMerge();
    }

    private void publish(Map<String, Long> byBucket) {
        Optional<String> now = byBucket.isEmpty() ? Optional.empty() : Optional.of(describe(byBucket));
        if (report.isEmpty()) {
            now.ifPresent(found -> log.warn(
                    "{}. Begin with these buckets: {}",
                    found,
                    byBucket.keySet().stream().limit(NAMED_BUCKETS).collect(Collectors.joining(", "))));
        }
        report = now;
    }

    private static String describe(Map<String, Long> byBucket) {
        long count = byBucket.values().stream().mapToLong(Long::longValue).sum();
        return "this node keeps " + count + (count == 1 ? " version" : " versions")
                + " that lost when two clusters merged. Promote or drop each one, with 'kepler conflicts'"
                + " (without a gateway, use bucket.conflicts() in Java)";
    }
}
