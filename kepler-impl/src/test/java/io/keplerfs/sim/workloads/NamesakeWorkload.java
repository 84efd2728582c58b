package io.keplerfs.sim.workloads;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Empties a bucket, deletes it and makes it anew, while clients write to it. Each write has a key of its own.
 *
 * <p>From format level 2 on, the bucket never shows a write that had ended before it was made. An acknowledged quorum put stays until its key is deleted. So does
 * a fast put that began after the last bucket was made.
 */
public final class NamesakeWorkload implements Workload {
    private static final String BUCKET = "namesake";

    private final Simulation run;
    private final World world;
    private final BlockingClient client;
    private final Map<String, Write> writes = new TreeMap<>();
    private final Set<String> deleted = new TreeSet<>();
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(true);
    private Phase phase = Phase.CREATING;
    /** The writes that had ended when the last bucket was found deleted. */
    private Set<String> ofNamesakes = Set.of();
    /** The writes that had begun when the present bucket was found created. */
    private Set<String> earlier = Set.of();

    private enum Phase {
        CREATING,
        IN_USE,
        DELETING
    }

    private record Write(boolean isFast, Optional<UUID> cluster, byte[] content, CompletableFuture<FileInfo> call) {}

    public NamesakeWorkload(Simulation run) {
        this.run = run;
        world = run.world;
        client = new BlockingClient(run);
    }

    @Override
    public void begin() {
        client.insist(this::advance);
    }

    /** While clusters merge, one of them lacks the bucket or some of its files. */
    @Override
    public CompletableFuture<?> step() {
        if (attempt.isDone()) {
            attempt.join();
            if (phase == Phase.IN_USE && run.invariants.isOneCluster() && world.oneIn(2)) {
                phase = Phase.DELETING;
                writeEverywhere();
            }
            attempt = run.during(Feature.NAMESAKES, client.attempt(cluster -> {
                world.threads.sleep(world.upTo(200));
                advance(cluster);
                return look(cluster);
            }));
        }
        // A write defeats a delete that waits for a silent node, so few race with that.
        int count = phase != Phase.DELETING || world.oneIn(20) ? 3 : 0;
        return world.threads.start(world.outside(), () -> write(count));
    }

    private boolean write(int count) {
        for (int i = 0; i < count; i++) {
            writeOne(client.someNode(), world.oneIn(3));
            world.threads.sleep(world.upTo(50));
        }
        return true;
    }

    /** Some nodes may miss the news of the bucket. */
    private void writeEverywhere() {
        client.nodes().forEach(node -> writeOne(node, true));
    }

    private void writeOne(WholeNode node, boolean isFast) {
        String key = "written-" + writes.size() + ".";
        byte[] content = (key + " x".repeat(world.random.nextInt(2) * WholeNode.CHUNK)).getBytes(UTF_8);
        PutOptions options = PutOptions.defaults()
                .withTimeout(Duration.ofSeconds(15))
                .withDurability(isFast ? Durability.FAST : Durability.QUORUM);
        CompletableFuture<FileInfo> put =
                world.call(node, cluster -> cluster.bucket(BUCKET).putAsync(key, content, options));
        writes.put(key, new Write(isFast, Simulation.clusterOf(node), content, put));
    }

    /** Goes on from where the last attempt has failed, until the bucket is in use. */
    private boolean advance(KeplerCluster cluster) throws IOException {
        if (phase == Phase.DELETING) {
            Set<String> unseen = yetToArrive();
            delete(cluster);
            world.note("bucket deleted", BUCKET);
            write(2);
            ofNamesakes = Set.copyOf(Sets.difference(
                    Maps.filterValues(writes, write -> write.call().isDone()).keySet(), unseen));
            phase = Phase.CREATING;
        }
        if (phase == Phase.CREATING) {
            cluster.createBucket(BUCKET);
            world.note("bucket created", BUCKET);
            earlier = Set.copyOf(writes.keySet());
            phase = Phase.IN_USE;
            writeEverywhere();
        }
        return true;
    }

    /** The files of nodes that were stopped during a merge. They arrive in whichever bucket has the name, or bring their own. */
    private Set<String> yetToArrive() {
        return run.owners().stream()
                .flatMap(node -> run.losses.undeliveredBy(node).filter(key -> isOfMerge(node, key.key())))
                .map(RegisterKey::key)
                .collect(Collectors.toSet());
    }

    private boolean isOfMerge(WholeNode node, String key) {
        return writes.containsKey(key)
                && (writes.get(key).cluster().filter(run.invariants::hasEnded).isPresent()
                        || run.losses.formerRowsOf(node).findAny().isPresent());
    }

    private void delete(KeplerCluster cluster) throws IOException {
        try {
            for (String key : keysOf(cluster.bucket(BUCKET))) {
                deleted.add(key);
                cluster.bucket(BUCKET).delete(key);
            }
        } catch (NotFoundException perhapsOfAnOldCache) {
            // The delete of the bucket tells.
        }
        if (world.oneIn(2)) {
            world.loop.after(world.upTo(30), () -> writeOne(client.someNode(), false));
        }
        try {
            cluster.deleteBucket(BUCKET);
        } catch (NotFoundException deletedByAnEarlierAttempt) {
            // That is what was wanted.
        }
    }

    private static List<String> keysOf(Bucket bucket) throws KeplerException {
        return bucket.listPage(ListOptions.prefix("")).files().stream()
                .map(FileInfo::key)
                .toList();
    }

    /** Returns the files of the bucket. */
    private List<String> look(KeplerCluster cluster) throws IOException {
        Bucket bucket = cluster.bucket(BUCKET);
        List<String> files = keysOf(bucket);
        Set<String> shown = new TreeSet<>(files);
        bucket.changePage(Optional.empty()).changes().forEach(change -> shown.add(change.key()));
        bucket.conflicts()
                .listPage(ListOptions.prefix(""))
                .conflicts()
                .forEach(conflict -> shown.add(conflict.loser().key()));
        shown.stream()
                .filter(key -> ofNamesakes.contains(key) || !writes.containsKey(key))
                .filter(key -> !run.losses.isBucketForgotten(BUCKET))
                .forEach(key -> world.violation(key + " is of a deleted bucket"));
        return files;
    }

    @Override
    public void check() {
        world.failureOf(attempt).ifPresent(bug -> world.violation("a call has ended with " + bug));
        if (run.losses.isBucketForgotten(BUCKET)) {
            return;
        }
        client.insist(this::advance);
        world.require(
                () -> writes.values().stream().allMatch(write -> write.call().isDone())
                        && run.owners().stream()
                                .allMatch(node -> Losses.pendingOf(node).isEmpty()),
                Simulation.ENDS_WITHIN,
                "a write is not delivered");
        List<String> files = client.insist(this::look);
        Maps.filterEntries(writes, write -> mustStay(write.getKey(), write.getValue()))
                .forEach((key, write) -> {
                    if (!files.contains(key)) {
                        world.violation(key + (write.isFast() ? ", a fast put," : "") + " is lost");
                    } else if (!Arrays.equals(
                            client.insist(cluster -> cluster.bucket(BUCKET).get(key)), write.content())) {
                        world.violation(key + " has another content");
                    }
                });
    }

    /** A cluster that joins another one delivers its files like fast writes. */
    private boolean mustStay(String key, Write write) {
        boolean isFast = write.isFast()
                || write.cluster().filter(run.invariants::hasEnded).isPresent();
        return !write.call().isCompletedExceptionally()
                && !run.losses.isWholeKeyUnreadable(key)
                && !(isFast ? earlier : deleted).contains(key);
    }
}
