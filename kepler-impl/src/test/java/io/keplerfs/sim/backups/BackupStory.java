package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Salvage;
import io.keplerfs.backup.imports.ImportRun;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.ManualMirror;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.s3.LoopbackS3Server;
import io.keplerfs.backup.s3.S3Site;
import io.keplerfs.backup.site.Site;
import io.keplerfs.base.encryption.FileKey;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.files.lookup.SalvagedVersion;
import io.keplerfs.folder.FileResult;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.node.salvage.SimulatedSalvage;
import io.keplerfs.sim.backups.BackupDraw.Damage;
import io.keplerfs.sim.backups.BackupDraw.Destination;
import io.keplerfs.sim.backups.BackupDraw.Encryption;
import io.keplerfs.sim.backups.BackupDraw.Keys;
import io.keplerfs.sim.backups.BackupDraw.TargetKind;
import io.keplerfs.sim.backups.BackupDraw.Tool;
import io.keplerfs.sim.backups.BackupDraw.Twist;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.sim.workloads.BlockingClient;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.BulkRun;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Does what a {@link BackupDraw} says: it fills a bucket, backs it up, and runs one tool twice. It records what users observe. */
final class BackupStory {
    private static final List<String> KEYS = List.of("b", "c", "d/e", "d/f", "g", "h");
    private static final List<String> ACLS =
            List.of("FULL_CONTROL:ann", "FULL_CONTROL:ann,READ:bob", "FULL_CONTROL:ann,READ:*all", "READ:*all");

    /** The key that a simulated node starts with. */
    private static final SecretKey KEY_OF_PLANS = new SecretKeySpec(new byte[32], "AES");

    private final World world;
    private final BackupDraw draw;
    private final SplittableRandom random;
    private final Optional<LoopbackS3Server> s3;
    private final Optional<FaultyDestination> faulty;
    private final BackupClusters clusters;
    private final World sourceNodes;
    private final KeplerCluster source;
    private final World home;
    private final String name;
    private final SecretKey oldKey;
    private final SecretKey newKey;
    private final SecretKey keyOfTarget;
    private final Set<String> written = new TreeSet<>();
    private final Set<String> damaged = new TreeSet<>();
    private final Set<String> unproven = new ConcurrentSkipListSet<>();
    private final Set<String> mentioned = new ConcurrentSkipListSet<>();
    private Instant between = Instant.EPOCH;

    /**
     * How one run of a tool has ended.
     *
     * @param named the files that it has reported as bad
     * @param text all that it has said
     */
    record Report(boolean isClean, Set<String> named, String text) {}

    /** One run of a tool, and the destination after it. */
    record Run(Report report, BucketState destination) {}

    /**
     * @param wanted the source at the time that the tool restores
     * @param latest the source after all writes
     * @param copies the bucket at a KeplerFS target
     * @param publicAtS3 the copies that an S3 target gives to anybody
     * @param check of {@code verify --bytes} or of a dry run, if that is meant to predict this restore
     * @param unproven the copies that a report has passed without their MAC, or without their bytes and without saying so
     * @param mentioned each key that a tool has reported in any way
     */
    record Observed(
            BucketState wanted,
            BucketState latest,
            Optional<BucketState> copies,
            Set<String> publicAtS3,
            Set<String> damaged,
            Optional<Report> check,
            Set<String> unproven,
            Set<String> mentioned,
            BucketState before,
            Run first,
            Run second) {}

    private interface Call {
        /** Returns whether the command would exit with 0. */
        boolean run(Set<String> named, StringBuilder text) throws IOException;
    }

    /**
     * Starts the clusters, so call it within a piece of {@code SimThreads} work.
     *
     * @param name of the bucket, which neither the S3 server nor the destination has yet
     * @param faulty the destination. Without it, the story has a quiet one, and the tools use real threads
     */
    BackupStory(
            World world,
            BackupDraw draw,
            String name,
            Optional<LoopbackS3Server> s3,
            Optional<FaultyDestination> faulty) {
        world.note("backup", draw);
        draw.choices().forEach(choice -> world.count(choice.getDeclaringClass().getSimpleName() + "." + choice));
        this.world = world;
        this.draw = draw;
        this.random = world.random.split();
        this.name = name;
        this.s3 = s3;
        this.faulty = faulty;
        // 'restore' takes version ids from the real clock, and an S3 server refuses a signature of another day.
        long skewMillis = faulty.isPresent()
                ? 0
                : System.currentTimeMillis() - world.outside().wallMillis();
        this.clusters = new BackupClusters(world, Duration.ofMillis(skewMillis));
        this.sourceNodes = clusters.newCluster(faulty.isEmpty() && random.nextInt(10) == 0 ? 3 : 1, true);
        this.source = clusters.connect(sourceNodes);
        if (faulty.isPresent()) {
            this.home = world;
        } else {
            this.home = draw.tool() == Tool.RESTORE
                    ? sourceNodes
                    : clusters.newCluster(1, draw.keys() != Keys.NONE_AT_THE_DESTINATION);
        }
        this.oldKey = draw.keys() == Keys.STAY ? KEY_OF_PLANS : anyKey(random);
        this.newKey = draw.keys() == Keys.STAY ? anyKey(random) : KEY_OF_PLANS;
        this.keyOfTarget = anyKey(random);
    }

    private static SecretKey anyKey(SplittableRandom random) {
        byte[] bytes = new byte[32];
        random.nextBytes(bytes);
        return new SecretKeySpec(bytes, "AES");
    }

    Observed tell() throws IOException {
        Target target =
                s3.map(LoopbackS3Server::target).orElse(Target.kepler("offsite", "http://offsite.invalid", "", ""));
        IntFunction<ExecutorService> workers = count ->
                faulty.isPresent() ? MoreExecutors.newDirectExecutorService() : Executors.newFixedThreadPool(count);
        try (clusters;
                TargetLink link =
                        new TargetLink(target, clusters, Thread::new, workers, new Random(random.nextLong()))) {
            return tell(link);
        }
    }

    private Observed tell(TargetLink link) throws IOException {
        clusters.setKeys(sourceNodes, List.of(oldKey));
        source.createBucket(
                name, draw.encryption() == Encryption.ALWAYS ? draw.settings().withEncryption() : draw.settings());
        Optional<World> target = startTarget();
        Site site = target.<Site>map(kepler -> new KeplerSite(clusters.connect(kepler), name))
                .orElseGet(() -> new S3Site(link, name));
        Optional<ManualMirror> mirror = draw.tool() == Tool.MIRROR_RESTORE
                ? Optional.of(
                        ManualMirror.start(source, name, site, link, BackupClusters.keysOf(sourceNodes.nodes.get(0))))
                : Optional.empty();

        writeFirstRound();
        send(mirror);
        clusters.pause(Duration.ofMillis(10));
        between = clusters.wall();
        Optional<BucketState> earlier = draw.isPast() ? Optional.of(BucketState.of(source, name)) : Optional.empty();
        clusters.pause(Duration.ofMillis(10));
        writeSecondRound();
        send(mirror);
        BucketState latest = BucketState.of(source, name);
        BucketState wanted = earlier.orElse(latest);
        Optional<BucketState> copies = target.isPresent()
                ? Optional.of(BucketState.of(clusters.connect(target.get()), name))
                : Optional.empty();
        if (draw.tool() == Tool.IMPORT) {
            upload(latest);
        }

        List<SecretKey> keyFile = changeKeys(target, mirror);
        if (checksWithADrill()) {
            drill(site, link);
        }
        Site found = damage(site, wanted);
        String into = draw.tool() == Tool.RESTORE && draw.destination() != Destination.THE_SOURCE ? name + "-b" : name;
        if (faulty.isEmpty() && draw.keys() != Keys.NONE_AT_THE_DESTINATION) {
            clusters.setKeys(home, keyFile);
        }
        BucketState before = atHome(destination -> prepare(destination, into), any -> true);
        Optional<Report> check = check(
                found,
                link,
                into,
                key -> latest.current(key)
                        .filter(BucketState.Version::isEncrypted)
                        .isPresent());
        BlockingClient.Call<Report> tool = destination -> report(
                switch (draw.tool()) {
                    case MIRROR_RESTORE -> mirrorRestore(destination, name, found, link);
                    case RESTORE -> restore(into, FolderOptions.defaults());
                    case REBUILD -> rebuild(destination);
                    case IMPORT -> importInto(destination, link);
                });
        Run first = new Run(atHome(tool, Report::isClean), stateAtHome(into));
        Report again = atHome(tool, Report::isClean);
        BucketState second = stateAtHome(into);
        if (draw.keys() == Keys.LOST || draw.keys() == Keys.NONE_AT_THE_DESTINATION) {
            // What was written without its key must be whole once that key is found.
            clusters.setKeys(home, List.of(newKey, oldKey));
            second = stateAtHome(into);
        }
        return new Observed(
                wanted,
                latest,
                copies,
                publicAtS3(),
                damaged,
                check,
                unproven,
                mentioned,
                before,
                first,
                new Run(again, second));
    }

    private <T> T atHome(BlockingClient.Call<T> command, Predicate<T> claimsSuccess) throws IOException {
        return faulty.isPresent() ? faulty.get().repeat(command, claimsSuccess) : command.on(clusters.connect(home));
    }

    private BucketState stateAtHome(String bucket) throws IOException {
        return atHome(destination -> BucketState.of(destination, bucket), any -> true);
    }

    private Optional<World> startTarget() throws IOException {
        if (draw.target() == TargetKind.S3) {
            s3.orElseThrow().createBucket(name);
        }
        if (draw.target() == TargetKind.S3 || draw.target() == TargetKind.NONE) {
            return Optional.empty();
        }
        World target = clusters.newCluster(1, draw.target() != TargetKind.KEPLER_WITHOUT_KEYS);
        BucketSettings versioned = BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON);
        if (draw.target() != TargetKind.KEPLER_WITHOUT_KEYS) {
            clusters.setKeys(target, List.of(firstKeyOfTarget()));
        }
        clusters.connect(target)
                .createBucket(
                        name,
                        draw.target() == TargetKind.KEPLER_WITH_OTHER_KEYS ? versioned.withEncryption() : versioned);
        return Optional.of(target);
    }

    private SecretKey firstKeyOfTarget() {
        return draw.target() == TargetKind.KEPLER_WITH_OTHER_KEYS ? keyOfTarget : oldKey;
    }

    private void send(Optional<ManualMirror> mirror) throws IOException {
        if (mirror.isPresent()) {
            mirror.get().send(written);
        }
    }

    private void writeFirstRound() throws IOException {
        for (String key : KEYS) {
            if (draw.encryption() == Encryption.AFTER_SOME_FILES && key.equals("g")) {
                source.changeBucket(name, BucketSettings::withEncryption);
            }
            write(key);
        }
        if (draw.has(Twist.KEYS_OF_A_FILE_SYSTEM)) {
            writeKeysOfAFileSystem();
        }
        // With the files that the workers have begun, these keep any later file from starting before a stop.
        for (int i = 0; draw.damage() == Damage.REFUSED_FOLDER && i < 2 * BulkRun.MOST_REFUSALS_IN_A_ROW + 2; i++) {
            source.bucket(name).put("audit/" + i, content(20));
            written.add("audit/" + i);
            damaged.add("audit/" + i);
        }
    }

    private void writeKeysOfAFileSystem() throws IOException {
        Bucket bucket = source.bucket(name);
        PutOptions lease = PutOptions.defaults()
                .withMetadata(Map.of("lease-token", "0", "lease-ttl-millis", "15000", "lease-owner", "writer"));
        for (String key : List.of(ReservedKeys.lockOf("b"), ReservedKeys.reservationOf("new"))) {
            written.add(bucket.put(key, new byte[0], lease).key());
        }
        written.add(bucket.put(ReservedKeys.DRAFTS + "1", content(20)).key());
        // One move has claimed its source, and another one has made its copy.
        VersionId id = VersionId.notBefore(clusters.clusterMillis(), random.nextLong());
        write("moving");
        MoveClaim claim = new MoveClaim(
                true, "moving", bucket.find("moving").orElseThrow().version(), "elsewhere", VersionId.NONE, id);
        bucket.annotate("moving", Optional.empty(), claim::addTo);
        write("moved");
        MoveClaim done = new MoveClaim(
                true,
                "gone",
                id,
                "moved",
                VersionId.NONE,
                bucket.find("moved").orElseThrow().version());
        bucket.annotate("moved", Optional.empty(), done::addTo);
    }

    /** Appends to a file, patches it, or rotates it as a log. */
    private void changeInPlace(String key, PutOptions options) throws IOException {
        Bucket bucket = source.bucket(name);
        FileInfo file = bucket.append(key, content(random.nextBoolean() ? 20 : WholeNode.CHUNK), options);
        switch (random.nextInt(3)) {
            case 0 -> {
                PartUpload patch = bucket.beginParts(key, options);
                patch.put(1, content(5));
                patch.join(2, Piece.of(file).withRange(5, file.sizeBytes() - 5), PutOptions.defaults());
                patch.complete(patch.parts().stream().map(PartInfo::choice).toList(), options);
            }
            case 1 -> written.add(bucket.move(key, key + ".1").key());
            default -> {}
        }
        bucket.append(key, content(20), options);
    }

    /** Writes what an older release without a key file has stored for SSE-S3. */
    private void writeUnprotected(String key, PutOptions options) throws IOException {
        WrappingKeys none = new WrappingKeys(Optional.empty(), random.split());
        FileKey open = new FileKey(
                new WrappingKey(WrappingKey.Kind.S3, "", new SecretKeySpec(new byte[32], "AES")), none.newDataKey());
        PutOptions stored = options.withNotes(open.addTo(options.notes())).withStoredBytes();
        if (random.nextBoolean()) {
            source.bucket(name).put(key, Keystream.of(open.key(), "").apply(content(100)), stored);
        } else {
            PartUpload upload = source.bucket(name)
                    .beginParts(key, stored.withNotes(stored.notes().with(S3Notes.MULTIPART, "")));
            upload.complete(
                    List.of(
                            upload.put(1, content(100)).choice(),
                            upload.put(2, content(100)).choice()),
                    PutOptions.defaults());
        }
    }

    private void writeSecondRound() throws IOException {
        Bucket bucket = source.bucket(name);
        for (String key : KEYS) {
            int step = random.nextInt(6);
            if (step < 3) {
                write(key);
            }
            if ((step == 2 || step == 3) && !key.equals(KEYS.get(0))) {
                bucket.delete(key);
            } else if (step == 4) {
                bucket.annotate(key, Optional.empty(), notes -> notes.without(S3Notes.ACL));
            }
        }
        write("later");
    }

    private void write(String key) throws IOException {
        Bucket bucket = source.bucket(name);
        Notes notes = random.nextInt(4) == 0
                ? Notes.NONE
                : Notes.NONE.with(S3Notes.ACL, ACLS.get(random.nextInt(ACLS.size())));
        notes = random.nextBoolean() ? notes.with(S3Notes.OWNER, "ann") : notes;
        if (draw.settings().holds() && random.nextBoolean()) {
            notes = notes.withHold(Hold.NONE.withLegal(true));
        }
        PutOptions options = PutOptions.defaults()
                .withContentType("text/x-" + random.nextInt(100))
                .withMetadata("number", "" + random.nextInt(100))
                .withNotes(notes);
        int kind = random.nextInt(draw.damage() == Damage.BYTE_OF_PARTS ? 2 : 5);
        if (draw.has(Twist.UNPROTECTED_DATA_KEYS) && random.nextInt(3) == 0) {
            writeUnprotected(key, options);
        } else if (draw.has(Twist.CHANGES_IN_PLACE) && random.nextInt(3) == 0) {
            changeInPlace(key, options);
        } else if (kind < 2) {
            PartUpload upload = bucket.beginParts(key, options);
            upload.put(1, content(100));
            Optional<FileInfo> other = kind == 0 ? Optional.empty() : bucket.find(KEYS.get(0));
            if (other.isPresent()) {
                upload.join(3, Piece.of(other.get()), PutOptions.defaults());
            } else {
                upload.put(3, content(WholeNode.CHUNK));
            }
            upload.complete(upload.parts().stream().map(PartInfo::choice).toList(), options);
        } else {
            bucket.put(key, content(kind == 2 ? WholeNode.CHUNK + 100 : 20), options);
        }
        written.add(key);
    }

    private byte[] content(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    private void upload(BucketState files) throws IOException {
        for (String key : written) {
            Optional<BucketState.Version> version = files.current(key);
            if (version.isPresent()) {
                FileInfo file = version.get().file();
                s3.orElseThrow()
                        .put(
                                name,
                                key,
                                version.get().content().getBytes(ISO_8859_1),
                                file.contentType(),
                                file.metadata());
            }
        }
    }

    /** Returns the key file that the operator has afterwards. */
    private List<SecretKey> changeKeys(Optional<World> target, Optional<ManualMirror> mirror) throws IOException {
        List<SecretKey> keyFile = List.of(draw.keys() == Keys.LOST ? newKey : oldKey);
        if (draw.keys() == Keys.SOURCE_ROTATES || draw.keys() == Keys.BOTH_ROTATE) {
            rotate(sourceNodes, oldKey, newKey, /* sharesKeys= */ false);
            send(mirror);
            // The manual says to keep a key for as long as older versions at a target need it.
            keyFile = draw.isPast() && mirror.isPresent() ? List.of(newKey, oldKey) : List.of(newKey);
        }
        if (draw.keys() == Keys.TARGET_ROTATES || draw.keys() == Keys.BOTH_ROTATE) {
            // A target that shares the key file of the source gets each new key too.
            boolean sharesKeys = draw.target() == TargetKind.KEPLER_WITH_THE_SAME_KEYS;
            SecretKey next = sharesKeys ? newKey : anyKey(random);
            rotate(target.orElseThrow(), firstKeyOfTarget(), next, sharesKeys);
            clusters.setKeys(target.orElseThrow(), List.of(next));
            keyFile = sharesKeys && !keyFile.contains(newKey) ? List.of(oldKey, newKey) : keyFile;
        }
        clusters.setKeys(sourceNodes, keyFile);
        return keyFile;
    }

    private void rotate(World cluster, SecretKey from, SecretKey to, boolean sharesKeys) throws IOException {
        clusters.setKeys(cluster, List.of(to, from));
        var report = clusters.connect(cluster).admin().dataKeys().rewrap(progress -> {});
        boolean waitsForCopies = sharesKeys
                && report.last().left() > 0
                && report.last().examples().stream().allMatch(reason -> reason.contains("is the target of a mirror"));
        if (!report.oldKeysCanGo() && !waitsForCopies) {
            world.violation("a key rotation does not end: " + report);
        }
    }

    private Site damage(Site site, BucketState wanted) throws IOException {
        if (draw.damage() != Damage.NONE && draw.damage() != Damage.REFUSED_FOLDER) {
            List<String> present =
                    KEYS.stream().filter(key -> wanted.current(key).isPresent()).toList();
            damaged.add(present.get(random.nextInt(present.size())));
        }
        if (draw.damage() == Damage.LOST_COPY && draw.tool() == Tool.MIRROR_RESTORE) {
            Optional<Site.Entry> copy = site.stat(damaged.iterator().next(), Optional.empty());
            if (copy.isPresent()) {
                site.delete(copy.get().key(), copy.get().etag());
            }
        }
        return new DamagedSite(draw.damage(), damaged, random.nextLong()).over(site);
    }

    private BucketState prepare(KeplerCluster destination, String into) throws IOException {
        if (draw.destination() != Destination.MISSING && draw.destination() != Destination.THE_SOURCE) {
            destination.createBucket(into, draw.destination().settings());
        }
        if (draw.destination() == Destination.HAS_A_FILE) {
            try {
                destination.bucket(into).put("own", content(20), PutOptions.ifAbsent());
            } catch (PreconditionFailedException ofAnEarlierAttempt) {
                // The file is there.
            }
        }
        return BucketState.of(destination, into);
    }

    private Set<String> publicAtS3() throws IOException {
        Set<String> open = new TreeSet<>();
        for (String key : KEYS) {
            if (draw.target() == TargetKind.S3 && s3.orElseThrow().anonymousStatus(name + "/" + key) == 200) {
                open.add(key);
            }
        }
        return open;
    }

    private Optional<Report> check(Site site, TargetLink link, String into, Predicate<String> hasMac)
            throws IOException {
        if (draw.tool() == Tool.RESTORE) {
            return Optional.of(report(restore(into, FolderOptions.defaults().withDryRun())));
        } else if (checksWithADrill()) {
            return Optional.of(drill(site, link));
        } else if (draw.tool() != Tool.MIRROR_RESTORE || draw.isPast() || draw.keys() == Keys.NONE_AT_THE_DESTINATION) {
            return Optional.empty();
        }
        if (draw.has(Twist.FULL_QUOTA)) {
            source.admin().quotas().set(name, Quota.NONE.withBytes(1).withFiles(1));
            source.admin().quotas().count(name);
            clusters.pause(Duration.ofSeconds(3));
        }
        return Optional.of(report((named, text) -> new SiteCopy(source, name, site, link)
                .verify(true, finding -> {
                    if (finding.lacksMac() && hasMac.test(finding.key())) {
                        unproven.add(finding.key());
                    }
                    record(finding, named, text);
                })
                .isClean()));
    }

    private boolean checksWithADrill() {
        return draw.has(Twist.REPEATED_DRILL)
                && draw.tool() == Tool.MIRROR_RESTORE
                && draw.keys() != Keys.NONE_AT_THE_DESTINATION;
    }

    private Report drill(Site site, TargetLink link) {
        return report(mirrorRestore(source, name + "-drill", site, link));
    }

    private static Report report(Call call) {
        Set<String> named = new ConcurrentSkipListSet<>();
        StringBuilder text = new StringBuilder();
        try {
            return new Report(call.run(named, text), named, text.toString());
        } catch (IOException failure) {
            return new Report(false, named, failure + " " + text);
        }
    }

    private void record(MirrorCopy.Finding finding, Set<String> named, StringBuilder text) {
        mentioned.add(finding.key());
        if (finding.outcome().needsALook()) {
            named.add(finding.key());
            text.append(finding);
        }
    }

    private Call mirrorRestore(KeplerCluster destination, String into, Site site, TargetLink link) {
        MirrorCopy.RestoreOptions current =
                MirrorCopy.RestoreOptions.defaults().withApplySettings(draw.appliesSettings());
        MirrorCopy.RestoreOptions options = draw.isPast() ? current.withTime(between) : current;
        return (named, text) -> {
            Set<String> read = new ConcurrentSkipListSet<>();
            Site watched = WatchedSite.of(site, (call, key) -> {
                if (call.equals(WatchedSite.READ)) {
                    read.add(key);
                }
            });
            MirrorCopy.Report report = new SiteCopy(destination, into, watched, link).restore(options, finding -> {
                if (finding.sizeBytes() > 0 && !read.contains(finding.key()) && !finding.isUnread()) {
                    unproven.add(finding.key());
                }
                record(finding, named, text);
            });
            text.append(report.differingSettings());
            return report.isClean();
        };
    }

    private Call restore(String into, FolderOptions given) {
        FolderOptions options = draw.appliesSettings() ? given.withApplySettings() : given;
        return (named, text) -> {
            PastFolder.of(source, name, "", between).restoreInto(into, options.withResults(result -> {
                mentioned.add(result.name());
                if (result.action() == FileResult.Action.FAILED) {
                    named.add(result.name());
                    text.append(result);
                }
            }));
            return true;
        };
    }

    private Call rebuild(KeplerCluster destination) {
        clusters.pause(Duration.ofSeconds(1));
        List<Iterable<SalvagedVersion>> files = DiskImage.of(world, sourceNodes.nodes.get(0), name, written, damaged);
        return (named, text) -> {
            SimulatedSalvage.restore(
                    source.bucketInfo(name),
                    files,
                    destination,
                    draw.appliesSettings(),
                    clusters::wall,
                    result -> {
                        mentioned.add(result.file().key());
                        if (result.outcome() != Salvage.Outcome.RESTORED
                                && result.outcome() != Salvage.Outcome.ALREADY_PRESENT) {
                            named.add(result.file().key());
                            text.append(result);
                        }
                    },
                    text::append);
            return text.isEmpty();
        };
    }

    private Call importInto(KeplerCluster destination, TargetLink link) {
        return (named, text) -> {
            BucketImport options = BucketImport.from(link.target()).withResults(result -> {
                if (result.outcome() == BucketImport.Outcome.FAILED || result.outcome() == BucketImport.Outcome.KEPT) {
                    named.add(result.key());
                    text.append(result);
                }
            });
            return new ImportRun(options, refusing(KeplerCluster.class, destination), name, link)
                    .run()
                    .isComplete();
        };
    }

    /** A view that refuses to write the damaged keys, as an access key with a limited prefix does. */
    private <T> T refusing(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
                    if (method.getName().equals("put") && damaged.contains((String) arguments[0])) {
                        throw new ForbiddenException("the access key may not write " + arguments[0]);
                    }
                    try {
                        Object result = method.invoke(real, arguments);
                        return result instanceof Bucket bucket ? refusing(Bucket.class, bucket) : result;
                    } catch (InvocationTargetException failed) {
                        throw Objects.requireNonNull(failed.getCause());
                    }
                }));
    }
}
