package io.keplerfs.sim.platform;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.Quota;
import io.keplerfs.backup.config.ClusterConfig;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Plays the scenes in which the catalog, the lineage and the lease of a backup matter. It lets time pass, and gives no order. */
final class CatalogScenes {
    /** A member looks for changes, and then each mirror begins and sends its files. */
    static final Duration SAVED_WITHIN = Duration.ofSeconds(30);

    private static final List<String> NAMES = List.of("reports", "exports", "kepler-trash.files");

    private final PlatformRun run;
    private final World world;
    private final Platform platform;
    private final Judge judge;
    private final BackupScenes backups;

    CatalogScenes(PlatformRun run) {
        this.run = run;
        world = run.world;
        platform = run.platform;
        judge = run.judge;
        backups = new BackupScenes(run);
    }

    /** Calls the cluster as the code of the application does. */
    <T> T ask(Offsite.Call<T> call) {
        Instance instance = platform.wanted().get(0);
        SimThreads.Work<T> work = () -> call.on(world.threads.blocking(instance.cluster()));
        return instance.await(world.threads.start(instance.life(), work));
    }

    /** As {@link #ask}, for calls that wait for the backup. */
    <T> T askAsApplication(Offsite.Call<T> call) {
        Instance instance = platform.wanted().get(0);
        KeplerCluster application = instance.await(instance.serve(CompletableFuture::completedFuture));
        SimThreads.Work<T> work = () -> call.on(world.threads.blocking(application));
        return instance.await(world.threads.start(instance.life(), work));
    }

    /** The code creates and deletes buckets, quotas and access keys. All instances are then replaced by empty ones. */
    void changeAndRecreate() {
        backups.awaitMirror();
        for (int left = world.random.nextInt(3, 9); left > 0; left--) {
            ask(this::change);
            world.pass(world.upTo(8_000));
        }
        world.pass(SAVED_WITHIN);
        recreateAndCompare();
    }

    void recreateAndCompare() {
        List<String> before = ask(CatalogScenes::describe);
        List<Instance> old = platform.wanted();
        backups.stopAll(old);
        backups.replaceCluster(old.size());
        List<String> after = ask(CatalogScenes::describe);
        if (!after.equals(before)) {
            judge.broken(Law.WHOLE_CLUSTER, "the cluster has had " + before + ", and its restore has " + after);
        }
    }

    private boolean change(KeplerCluster cluster) throws IOException {
        String name = world.anyOf(NAMES);
        String word = "w" + world.random.nextInt(1_000_000);
        AccessKeys keys = cluster.admin().accessKeys();
        Bucket bucket = cluster.createBucket(name);
        switch (world.random.nextInt(6)) {
            case 0 -> delete(cluster, name);
            case 1 -> {
                delete(cluster, name);
                cluster.createBucket(name).put(word, new byte[2]);
            }
            case 2 -> cluster.admin().quotas().set(name, Quota.NONE.withFiles(1000 + world.random.nextInt(1000)));
            case 3 -> {
                for (AccessKeys.Created old : keys.export()) {
                    keys.remove(old.key().id());
                }
                keys.importKey("key-" + word, "made-up-secret-of-" + word, AccessKeyOptions.named(word));
            }
            case 4 -> cluster.changeBucket(name, settings -> settings.withNote("team", word));
            default -> bucket.put(word, new byte[1]);
        }
        return true;
    }

    static void delete(KeplerCluster cluster, String name) throws IOException {
        for (FileInfo file : filesIn(cluster, name)) {
            cluster.bucket(name).delete(file.key());
        }
        cluster.deleteBucket(name);
    }

    private static List<FileInfo> filesIn(KeplerCluster cluster, String name) throws KeplerException {
        return cluster.bucket(name).listPage(ListOptions.prefix("")).files();
    }

    /** Leaves out the files of the users, which the traffic checks. */
    static List<String> describe(KeplerCluster cluster) throws IOException {
        List<String> lines = new ArrayList<>();
        for (ClusterConfig.BucketConfig bucket : bucketsOf(cluster)) {
            String name = bucket.info().name();
            lines.add(name + " " + new TreeMap<>(bucket.info().settings().notes()) + " " + bucket.quota() + " "
                    + bucket.followers());
            if (!name.equals(World.BUCKET)) {
                filesIn(cluster, name).forEach(file -> lines.add(name + "/" + file.key() + " " + file.sizeBytes()));
            }
        }
        for (AccessKeys.Created one : cluster.admin().accessKeys().export()) {
            lines.add(one.key() + " " + one.secret());
        }
        return lines;
    }

    private static List<ClusterConfig.BucketConfig> bucketsOf(KeplerCluster cluster) throws IOException {
        List<ClusterConfig.BucketConfig> buckets = new ArrayList<>();
        for (BucketInfo listed : cluster.buckets()) {
            BucketSettings settings = cluster.bucketInfo(listed.name()).settings();
            buckets.add(new ClusterConfig.BucketConfig(
                    new BucketInfo(listed.name(), listed.createdAt(), RestorePlan.portable(settings)),
                    cluster.admin().quotas().usage(listed.name()).quota(),
                    FollowRule.allIn(settings).stream()
                            .map(ClusterConfig.Follower::of)
                            .toList()));
        }
        return buckets;
    }

    /**
     * Staging names the backup of production while that is stopped, so no lease protects it. One instance has the secret of production and
     * a database of its own. The other has a secret of its own and a copy of the database.
     */
    void stagingWhileDown() {
        int instances = platform.wanted().size();
        backups.stopAll(platform.wanted());
        judge.law = Law.OWN_BACKUP;
        int requests = run.offsite().requests.size();
        try (SeedDatabase own = new SeedDatabase(world);
                SeedDatabase copy = platform.database.copy()) {
            copy.age(Duration.ofHours(5));
            InstanceBackup.Settings usual = platform.backupOfStaging;
            platform.backupOfStaging = platform.backup;
            Instance withSecret = platform.startStranger(own);
            platform.backupOfStaging = usual;
            Instance withDatabase = platform.startStranger(copy);
            world.pass(Duration.ofSeconds(30));
            for (Instance staging : List.of(withSecret, withDatabase)) {
                String reason = staging.askForHealth().reason();
                if (!reason.contains("kepler.restore-from")) {
                    judge.broken("while production is down, staging says: " + reason);
                }
            }
            // With the addresses of production, the two may have met.
            List.of(withSecret, withDatabase).forEach(platform::kill);
        }
        if (run.offsite().requests.stream()
                .skip(requests)
                .anyMatch(request -> request.isWrite() || request.fetchesFile())) {
            judge.broken("staging has used the backup of production");
        }
        judge.law = Law.RESTORE;
        backups.replaceCluster(instances);
    }

    /** The database is restored on a new server to a time whose instances are all gone, and a rolling deploy switches to that server. */
    void deployOntoRestoredDatabase() {
        backups.awaitMirror();
        run.awaitDatabase();
        world.pass(Duration.ofSeconds(35));
        try (SeedDatabase dump = platform.database.copy()) {
            new Pipeline(run, PlatformPlan.Step.of(Scene.START_FIRST, 1)).play();
            world.pass(SAVED_WITHIN);
            platform.database.changePassword();
            platform.database.restore(dump, Duration.ofHours(1));
        }
        if (!judge.isBeyondLimit()) {
            new Pipeline(run, PlatformPlan.Step.of(Scene.START_FIRST, 1)).play();
        }
    }
}
