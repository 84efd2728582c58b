package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileVersion;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.backup.index.IndexFormat;
import io.keplerfs.backup.mirror.IndexCheck;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.MirrorDelivery;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.follow.feed.Delivery;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.sim.plans.Fault;
import io.keplerfs.sim.plans.FaultInjector;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Plan;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.pool.Pool;
import io.keplerfs.sim.whole.DiskContent;
import io.keplerfs.sim.whole.SimFollowers;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.sim.workloads.BlockingClient;
import io.keplerfs.values.Target;
import io.keplerfs.work.FeedQuery;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Mirrors a bucket to another cluster, and sends its changes to a receiver, while clients write. Both targets fail at random, and the
 * holder of a lease is stalled before a write.
 *
 * <ol>
 *   <li>A follower stops only if the cluster may have lost a part of its past. Then it goes on after the command that it advises.
 *   <li>At rest, the receiver has had each newest version. Each copy equals its file, unless a write of it was broken off.
 *   <li>After one comparison, both sides are equal.
 *   <li>A follower is paused in the middle of a batch, and its node may be frozen. After that call, it sends nothing.
 *   <li>Single nodes are put back to snapshots and heal, one after another. Both followers go on.
 *   <li>In the end the source is put back to a snapshot, or made anew. The target keeps every file.
 * </ol>
 */
public final class MirrorWorkload implements Workload, FaultySite.Faults {
    public static final String BUCKET = "photos";
    private static final List<String> KEYS = List.of("a", "b", "c", "d/e", "d-e", ".kepler/claim", "\uD83D\uDE00");

    /** Each version begins with the one before. It is large enough for the target to build on its old copy. */
    private static final String GROWING = "growing";

    private static final Target OFFSITE = Target.kepler("offsite", "http://offsite.invalid", "", "");
    private static final Target RECEIVER = Target.webhook("receiver", "http://receiver.invalid", "secret");
    private static final BucketSettings VERSIONED =
            BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(20);

    /** The longest pause of a follower, a call that gets no answer, and a change of the lease. */
    private static final Duration AT_REST_WITHIN = Duration.ofMinutes(3);

    private final Simulation run;
    private final World world;
    private final SimThreads threads;
    private final BlockingClient client;
    private final WholeNode target;
    private final SimFollowers followers;
    private final boolean hasConditions;
    private final boolean keepsVersions;
    /** The keys that the webhook needs. */
    private final List<String> hookedPrefixes;

    private final Map<WholeNode, Integer> followingLives = new LinkedHashMap<>();
    private final Set<String> events = new HashSet<>();

    /** The versions that the pool wrote before the first cursor of the webhook. They are owed no event. */
    private final Set<String> olderThanWebhook = new HashSet<>();

    /** The copies that a thread has begun to write, in a delivery that has not ended well. */
    private final Set<Write> brokenOff = new HashSet<>();

    private record Write(Thread thread, String key) {}

    /** The process that has last begun to write to each target. */
    private final Map<String, SimProcess> senders = new TreeMap<>();

    /** Why each follower has asked for an operator. */
    private final Map<Target, String> stops = new LinkedHashMap<>();

    /** The clusters in which the mirror was added. After a merge has ended one of them, the mirror may ask for a command. */
    private final Set<UUID> homes = new HashSet<>();

    private boolean hasSource;
    private boolean hasFaults = true;
    private boolean targetsAreSlow;
    private long downUntilNanos;
    private long stalledUntilNanos;
    private int writes;
    private int openWrites;

    public MirrorWorkload(Simulation run) {
        this.run = run;
        world = run.world;
        threads = world.threads;
        client = new BlockingClient(run);
        target = world.elsewhere().newNode(true);
        followers = new SimFollowers(threads, BUCKET, bug -> world.violation("a follower has ended with " + bug));
        hasConditions = choice("conditions");
        keepsVersions = choice("versions");
        hookedPrefixes = choice("prefixes") ? List.of("d/", "in-a-batch-", "once-") : FeedQuery.ALL;
    }

    private boolean choice(String what) {
        return choice(run.plan, what);
    }

    static boolean choice(Plan plan, String what) {
        return plan.dice("mirror: " + what).nextBoolean();
    }

    @Override
    public void begin() {
        target.start();
        client.insist(cluster -> client.connect(target).createBucket(BUCKET, VERSIONED));
        world.failureOf(client.attempt(this::createSource));
        startFollowers();
    }

    /** A cluster at a low format level refuses this. */
    private boolean createSource(KeplerCluster cluster) throws IOException {
        if (!hasSource) {
            cluster.createBucket(BUCKET, keepsVersions ? VERSIONED : BucketSettings.DEFAULTS);
            ChangePage before = cluster.bucket(BUCKET).changePage(Optional.empty());
            String now = before.cursor();
            homes.add(ChangeCursor.parse(BUCKET, now).cluster());
            FollowRule mirror = FollowRule.mirror(OFFSITE.name(), 1, MirrorOptions.defaults());
            FollowRule webhook = FollowRule.webhook(RECEIVER.name(), 1, now, Map.of());
            cluster.changeBucket(BUCKET, settings -> mirror.addTo(webhook.addTo(settings)));
            before.changes().stream()
                    .filter(change -> Pool.owns(change.key()))
                    .forEach(change -> olderThanWebhook.add(change.key() + " " + change.version()));
            hasSource = true;
            run.overlaps.reach(Feature.MIRRORS);
        }
        return true;
    }

    private void startFollowers() {
        if (followers.isOver) {
            return;
        }
        world.loop.after(Duration.ofMillis(500), this::startFollowers);
        for (WholeNode node : world.running(any -> !any.isTwin())) {
            if (!Objects.equals(followingLives.put(node, node.lives()), node.lives())) {
                SourceNode start = new SourceNode(world.random.nextLong(), () -> forcedEpoch(node));
                followers.start(node, OFFSITE, (cluster, bucket, rule, link) -> {
                    Site site = new FaultySite(new KeplerSite(client.connect(target), BUCKET), hasConditions, this);
                    return watched(
                            OFFSITE, new MirrorDelivery(cluster, bucket, rule.mirrorOptions(), site, link, start));
                });
                followers.start(node, RECEIVER, (cluster, bucket, rule, link) -> watched(RECEIVER, new Receiver()));
            }
        }
    }

    private static long forcedEpoch(WholeNode node) {
        return node.lastOwnership().map(known -> known.current().lineage()).orElse(0L);
    }

    private Site site() throws UnavailableException {
        return new KeplerSite(client.connect(target), BUCKET);
    }

    /** The next write of a key would hide a change that was lost. So half of the keys are used once. */
    @Override
    public CompletableFuture<?> step() {
        if (choice("outages") && world.oneIn(6)) {
            world.note("targets down", "");
            downUntilNanos = run.now() + world.upTo(30_000).toNanos();
        } else if (world.oneIn(40)) {
            world.note("target crashes", "");
            target.crash();
            world.loop.after(world.upTo(15_000), target::start);
        }
        for (int i = 0; i < 3; i++) {
            world.loop.after(
                    world.upTo(2_000), () -> writeSoon(world.oneIn(2) ? world.anyOf(KEYS) : "once-" + ++writes));
        }
        if (choice("growing file")) {
            writeSoon(GROWING);
        }
        return client.attempt(this::createSource);
    }

    @Override
    public void onTheWay() throws IOException {
        threads.sleep(world.upTo(40).plusMillis(targetsAreSlow ? 300 : 0));
        if (run.now() < downUntilNanos || (hasFaults && world.oneIn(60))) {
            throw new UnavailableException("the target has failed");
        }
    }

    @Override
    public void beforeWrite(String key) throws IOException {
        senders.put(OFFSITE.name(), threads.life());
        if (hasFaults && world.oneIn(40)) {
            throw new InvalidRequestException("the target refuses " + key);
        }
        brokenOff.add(new Write(Thread.currentThread(), key));
        if (!run.isOver() && run.now() > stalledUntilNanos && world.oneIn(12)) {
            world.note("holder stalled before a write", key);
            threads.stall(threads.life(), LONGEST_PAUSE);
            stalledUntilNanos = run.now() + LONGEST_PAUSE.toNanos();
            world.loop.after(Duration.ofSeconds(1), () -> writeSoon(key.replace(".kepler/files/", ".kepler/")));
        }
    }

    /** The keys of the pool have their own writers. */
    private void writeSoon(String key) {
        if (hasSource && hasFaults && !Pool.owns(key)) {
            openWrites++;
            world.when(client.attempt(cluster -> write(cluster.bucket(BUCKET), key)), (written, failure) -> {
                openWrites--;
                if (failure != null) {
                    world.violation("a write to the mirrored bucket has ended with " + failure);
                }
            });
        }
    }

    /** A comparison knows only sizes, so each version has its own. Notes change only where a condition refuses their late write. */
    private Object write(Bucket bucket, String key) throws IOException {
        writes++;
        if (key.equals(GROWING)) {
            return bucket.put(key, Arrays.copyOf(GROWING.getBytes(UTF_8), (16 << 10) + writes));
        }
        int size = (world.oneIn(4) ? WholeNode.CHUNK : 8) + writes;
        byte[] content = Arrays.copyOf(("#" + writes).getBytes(UTF_8), size);
        int kind = world.random.nextInt(10);
        if (kind < 3) {
            return bucket.delete(key);
        } else if (kind == 3 && hasConditions) {
            return bucket.annotate(key, Optional.empty(), notes -> notes.with("note", "#" + writes));
        } else if (kind == 4 && keepsVersions) {
            Optional<FileVersion> newest = bucket.versions().find(key, Optional.empty());
            return newest.isPresent()
                    ? bucket.versions().delete(key, newest.get().file().version(), DeleteOptions.defaults())
                    : newest;
        } else if (kind == 5) {
            PartUpload upload = bucket.beginParts(key, PutOptions.defaults());
            upload.put(1, Arrays.copyOf(content, 6));
            upload.put(2, Arrays.copyOfRange(content, 6, size));
            return upload.complete(PutOptions.defaults());
        }
        return bucket.put(key, content);
    }

    @Override
    public void check() {
        hasFaults = false;
        downUntilNanos = 0;
        target.start();
        world.require(
                () -> openWrites == 0 && run.now() > stalledUntilNanos, AT_REST_WITHIN, "a write is never answered");
        if (run.losses.isBucketForgotten(BUCKET)) {
            followers.isOver = true;
            return;
        }
        client.insist(this::createSource);
        world.pass(Duration.ofSeconds(5));
        followers.skipped = Duration.ofHours(1);
        expect(
                "at rest",
                () -> differences(key -> brokenOff.stream().map(Write::key).anyMatch(key::equals)));
        expect("no event", this::versionsWithoutEvent);
        skipAWeek();
        expectEqual("after a comparison");
        expect("the index", () -> client.insist(cluster -> IndexCheck.faultsAt(site(), this::isDestroyed)));
        pauseInABatch(choice("paused") ? OFFSITE : RECEIVER, choice("frozen"));
        // Hours of clean-up would take long beside the threads of the followers.
        followers.isOver = run.plan.cleansUp;
    }

    private void pauseInABatch(Target paused, boolean freezes) {
        String name = paused.name();
        client.insist(cluster -> cluster.admin().mirrors().pause(BUCKET, name));
        for (int i = 0; i < 12; i++) {
            put("in-a-batch-" + i);
        }
        targetsAreSlow = true;
        senders.remove(name);
        client.insist(cluster -> cluster.admin().mirrors().resume(BUCKET, name));
        world.loop.runUntil(() -> senders.containsKey(name), AT_REST_WITHIN);
        if (freezes && senders.containsKey(name)) {
            threads.stall(senders.get(name), LONGEST_PAUSE);
        }
        client.insist(cluster -> cluster.admin().mirrors().pause(BUCKET, name));
        senders.remove(name);
        world.counts.remove("arrived at " + name);
        world.pass(LONGEST_PAUSE);
        // The requests of a frozen node that were on their way may still arrive.
        if (senders.containsKey(name) || (!freezes && world.counts.containsKey("arrived at " + name))) {
            world.violation("after the pause, a " + (freezes ? "frozen" : "running") + " node has sent to " + name);
        }
        targetsAreSlow = false;
        client.insist(cluster -> cluster.admin().mirrors().resume(BUCKET, name));
        expectEqual("after a pause");
        expect("after a pause, no event", this::versionsWithoutEvent);
    }

    private void put(String key) {
        byte[] content = new byte[++writes];
        client.insist(cluster -> cluster.bucket(BUCKET).put(key, content));
    }

    /** Writes more, and puts every node of the source back. Its mirror must not take the newer files from the target. */
    @Override
    public void end() {
        if (followers.isOver) {
            return;
        }
        boolean mayLackReplicas = run.losses.any()
                || Stream.of(Fault.ROT, Fault.DAMAGED_ROW, Fault.MISDIRECTED_READS)
                        .anyMatch(run.plan::has);
        if (choice("heals") && !mayLackReplicas && run.owners().size() >= World.REPLICATION) {
            run.owners().subList(0, World.REPLICATION).forEach(this::heal);
        }
        Map<WholeNode, DiskContent> snapshots = new LinkedHashMap<>();
        run.owners().forEach(node -> snapshots.put(node, node.diskContent.copy()));
        put(world.anyOf(KEYS));
        put("new");
        expectEqual("after more writes");
        Map<String, String> before = copies();
        String how = choice("made anew") ? "made anew" : "put back";
        world.note("source " + how, "");
        if (how.equals("made anew")) {
            run.owners().forEach(world::wipe);
            world.newNode(true).start();
            hasSource = false;
            client.insist(this::createSource);
        } else {
            snapshots.forEach((node, snapshot) -> {
                node.crash();
                node.diskContent.restore(snapshot);
            });
            snapshots.keySet().forEach(WholeNode::start);
        }
        stops.clear();
        // A comparison that had begun before the snapshot may have passed the newer copies already.
        boolean hasStopped = stopsWithinWeeks(2);
        if (!hasStopped) {
            // Gossip from before the rollback can reveal it to the nodes. Then they wait for a forced view.
            run.operator.watchAgain();
            hasStopped = stopsWithinWeeks(2);
        }
        if (!copies().entrySet().containsAll(before.entrySet())) {
            world.violation("the backup has lost a file to a cluster that was " + how);
        } else if (!hasStopped) {
            world.violation("the mirror of a cluster that was " + how + " has not stopped");
        }
    }

    private boolean stopsWithinWeeks(int weeks) {
        skipAWeek();
        return world.becomesTrue(() -> stops.containsKey(OFFSITE), AT_REST_WITHIN)
                || (weeks > 1 && stopsWithinWeeks(weeks - 1));
    }

    /** A follower whose target is down reads no page, so it misses the view that lacks the node. */
    private void heal(WholeNode node) {
        DiskContent snapshot = node.diskContent.copy();
        put("after a snapshot");
        // A node takes a step only if it has worked, and it need not own that key.
        BooleanSupplier hasLaterMark = () -> FaultInjector.allKnowMore(run.owners(), node, snapshot);
        if (!world.becomesTrue(hasLaterMark, AT_REST_WITHIN)) {
            IntStream.range(0, 30).forEach(number -> put("after a snapshot " + number));
            world.require(hasLaterMark, AT_REST_WITHIN, "no later mark");
        }
        put("after a later mark");
        expectEqual("after a snapshot");
        Long restarts = world.counts.get("follower restarted");
        downUntilNanos = Long.MAX_VALUE;
        put("while the targets are down");
        long since = FaultInjector.memberSince(node);
        node.crash();
        node.diskContent.restore(snapshot);
        node.start();
        world.require(() -> FaultInjector.memberSince(node) > since, Simulation.ENDS_WITHIN, "a node does not heal");
        downUntilNanos = 0;
        expectEqual("after a node has healed");
        expect("after a node has healed, no event", this::versionsWithoutEvent);
        if (!Objects.equals(restarts, world.counts.get("follower restarted"))) {
            world.violation("a follower has stopped, because one node has healed");
        }
    }

    private void skipAWeek() {
        followers.skipped = followers.skipped.plusDays(7);
    }

    private void expectEqual(String when) {
        expect(when, () -> differences(key -> false));
    }

    private void expect(String what, Supplier<List<String>> problems) {
        List<String> found = lasting(problems);
        if (!found.isEmpty()) {
            world.violation(what + ": " + found);
        }
    }

    /** Returns the problems that are left when the followers have had the time to come to rest. */
    private List<String> lasting(Supplier<List<String>> problems) {
        long end = run.now() + AT_REST_WITHIN.toNanos();
        while (true) {
            world.pass(Duration.ofSeconds(3));
            List.copyOf(stops.keySet()).forEach(this::followAdvice);
            List<String> found = problems.get();
            if (found.isEmpty() || run.now() > end) {
                return found;
            }
        }
    }

    /** A restore needs threads that no seed can order, so the operator gives up the files that only the target has. */
    private void followAdvice(Target stopped) {
        String why = stops.get(stopped);
        if (!run.losses.any()
                && homes.stream().noneMatch(run.invariants::hasEnded)
                && world.nodes.stream().allMatch(node -> forcedEpoch(node) == 0)) {
            world.violation("a follower has stopped, although the cluster has lost nothing: " + why);
        }
        world.note("follower restarted", why);
        client.insist(cluster -> {
            if (stopped.equals(OFFSITE)) {
                if (isDestroyed(".kepler/claim")) {
                    // The command reads this file of the source, and advises to delete it if it is lost.
                    cluster.bucket(BUCKET).delete(".kepler/claim");
                }
                new SiteCopy(cluster, BUCKET, site(), followers.linkOf(world.outside(), OFFSITE))
                        .adopt(true, finding -> {});
                return true;
            }
            return cluster.admin().mirrors().restart(BUCKET, stopped.name(), Mirrors.Start.ALL);
        });
        // The follower may have reported the same stop once more meanwhile.
        world.pass(Duration.ofSeconds(3));
        stops.remove(stopped);
    }

    private List<String> differences(Predicate<String> isExcused) {
        Map<String, String> files = new TreeMap<>();
        client.insist(cluster -> describe(new KeplerSite(cluster, BUCKET)))
                .forEach((key, file) -> files.put(copyKey(key), file));
        Map<String, String> copies = copies();
        return Stream.concat(files.keySet().stream(), copies.keySet().stream())
                .distinct()
                .filter(key -> !Objects.equals(files.get(key), copies.get(key)) && !isExcused.test(key))
                .map(key -> key + " is " + files.get(key) + ", and its copy is " + copies.get(key))
                .toList();
    }

    private static String copyKey(String key) {
        return key.replace(".kepler/", ".kepler/files/");
    }

    private Map<String, String> copies() {
        Map<String, String> copies = client.insist(cluster -> describe(site()));
        copies.remove(".kepler/claim");
        return copies;
    }

    private Map<String, String> describe(Site site) throws IOException {
        Map<String, String> files = new TreeMap<>();
        for (Site.Listed listed : site.listAfter("").files()) {
            if (listed.key().replace(".kepler/files/", ".kepler/").startsWith(IndexFormat.PREFIX)
                    || isDestroyed(listed.key())) {
                continue;
            }
            Optional<Site.Entry> entry = site.stat(listed.key(), Optional.empty());
            if (entry.isPresent()) {
                Site.Content file = site.open(entry.get());
                String text = new String(file.stream(0, file.sizeBytes()).readAllBytes(), UTF_8);
                files.put(listed.key(), text.trim() + " of " + text.length() + " bytes " + file.description());
            }
        }
        return files;
    }

    private List<String> versionsWithoutEvent() {
        return client.insist(cluster -> cluster.bucket(BUCKET).changePage(Optional.empty())).changes().stream()
                .filter(change -> !isDestroyed(change.key()) && FeedQuery.matches(hookedPrefixes, change.key()))
                .map(change -> change.key() + " " + change.version())
                .filter(event -> !events.contains(event) && !olderThanWebhook.contains(event))
                .toList();
    }

    private boolean isDestroyed(String keyOfFileOrCopy) {
        return run.losses.isWholeKeyUnreadable(keyOfFileOrCopy.replace(".kepler/files/", ".kepler/"));
    }

    /** Notes which deliveries end well, and when the follower stops. */
    private Delivery watched(Target to, Delivery delivery) {
        return Reflection.newProxy(Delivery.class, (self, method, arguments) -> {
            try {
                Object result = method.invoke(delivery, arguments);
                if (method.getName().equals("deliver")) {
                    brokenOff.remove(new Write(Thread.currentThread(), copyKey(((Change) arguments[0]).key())));
                    world.count("arrived at " + to.name());
                }
                return result;
            } catch (InvocationTargetException failed) {
                if (failed.getCause() instanceof OperatorNeededException stop) {
                    stops.put(to, String.valueOf(stop.getMessage()));
                }
                throw failed.getCause();
            }
        });
    }

    /** Takes the events of a webhook. */
    private final class Receiver implements Delivery {
        @Override
        public List<String> prefixes() {
            return hookedPrefixes;
        }

        @Override
        public long deliver(Change change) throws IOException {
            senders.put(RECEIVER.name(), threads.life());
            onTheWay();
            events.add(change.key() + " " + change.version());
            onTheWay();
            return 0;
        }

        @Override
        public void cursorExpired(boolean isOnlyOld, String why) throws OperatorNeededException {
            throw new OperatorNeededException(why);
        }
    }
}
