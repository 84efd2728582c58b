package io.keplerfs.cluster.view;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.keplerfs.cluster.register.OwnerSets;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Groups the shards of a bucket by their owners, so that a listing or a change feed need not place each shard anew. Thread-safe. */
final class ShardGroups {
    /** A few megabytes at most. */
    private static final int REMEMBERED_BUCKETS = 64;

    private record Key(UUID cluster, long stage, String bucket, int shardCount) {}

    private final Cache<Key, Map<OwnerSets, List<Integer>>> recent = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(REMEMBERED_BUCKETS)
            .build();

    /** A group has its owners in the order of its first shard. */
    Map<OwnerSets, List<Integer>> of(Ownership now, String bucket, int shardCount) {
        Key key = new Key(now.current().clusterId(), now.stage(), bucket, shardCount);
        return recent.asMap().computeIfAbsent(key, unknown -> Collections.unmodifiableMap(group(now, key)));
    }

    private static Map<OwnerSets, List<Integer>> group(Ownership now, Key key) {
        Ring ring = now.current().ring();
        if (allOwnAll(now.current()) && allOwnAll(now.newest())) {
            return Map.of(
                    new OwnerSets(key.cluster, key.stage, now.ownerSets(ring.partitionOf(key.bucket, 0))),
                    IntStream.range(0, key.shardCount).boxed().toList());
        }
        Map<List<Set<NodeId>>, List<Integer>> inAnyOrder = new HashMap<>();
        Map<OwnerSets, List<Integer>> groups = new LinkedHashMap<>();
        for (int shard = 0; shard < key.shardCount; shard++) {
            List<List<NodeId>> owners = now.ownerSets(ring.partitionOf(key.bucket, shard));
            List<Integer> group =
                    inAnyOrder.computeIfAbsent(owners.stream().map(Set::copyOf).toList(), first -> new ArrayList<>());
            if (group.isEmpty()) {
                groups.put(new OwnerSets(key.cluster, key.stage, owners), group);
            }
            group.add(shard);
        }
        return groups;
    }

    private static boolean allOwnAll(View view) {
        return view.owners().size() <= view.replication();
    }
}
