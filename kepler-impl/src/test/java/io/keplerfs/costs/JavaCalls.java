package io.keplerfs.costs;

import static io.keplerfs.costs.FilledNode.PUT;
import static io.keplerfs.costs.FilledNode.SMALL;
import static io.keplerfs.costs.PublicCall.call;
import static io.keplerfs.costs.PublicCall.prepared;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.Change;
import io.keplerfs.Conflict;
import io.keplerfs.Conflicts;
import io.keplerfs.Consistency;
import io.keplerfs.Copy;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Deletion;
import io.keplerfs.Durability;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploads;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Versions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Lists the calls of the Java API. A name stands for its overloads and its async twin. */
final class JavaCalls {

    /** These return a handle or a value in memory, or only pass on to listed calls. */
    static final Set<String> WITHOUT_STORE = Set.of(
            "KeplerCluster.admin",
            "KeplerCluster.bucket",
            "KeplerCluster.onEvent",
            "KeplerCluster.close",
            "Bucket.name",
            "Bucket.partUploads",
            "Bucket.conflicts",
            "Bucket.versions",
            "Bucket.iterate",
            "PartUploads.get",
            "PartUpload.id",
            "Conflicts.bucket",
            "FileSnapshot.info",
            "FileSnapshot.transferTo",
            "ClusterAdmin.views",
            "ClusterAdmin.repair",
            "ClusterAdmin.upgrade",
            "ClusterAdmin.mirrors",
            "ClusterAdmin.quotas",
            "ClusterAdmin.dataKeys",
            "ClusterAdmin.accessKeys",
            "Lease.token",
            "Lease.remaining",
            "Lease.isHeld",
            "Lease.toString",
            "Lease.keepRenewing");

    private static final GetOptions GET = GetOptions.defaults();
    private static final ListOptions PAGE = ListOptions.prefix("").withPageSize(10);
    private static final LeaseOptions LEASE = LeaseOptions.of("holder", Duration.ofMinutes(10));

    private JavaCalls() {}

    static Stream<String> declared() {
        return Stream.of(
                        KeplerCluster.class,
                        Bucket.class,
                        Versions.class,
                        PartUploads.class,
                        PartUpload.class,
                        Conflicts.class,
                        FileSnapshot.class,
                        Lease.class,
                        ClusterAdmin.class,
                        Quotas.class,
                        DataKeys.class,
                        AccessKeys.class,
                        ClusterViews.class,
                        ClusterRepair.class,
                        ClusterUpgrade.class,
                        Mirrors.class)
                .flatMap(type -> Stream.of(type.getDeclaredMethods())
                        .filter(method ->
                                Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers()))
                        .map(method ->
                                type.getSimpleName() + "." + method.getName().replaceFirst("Async$", "")));
    }

    static Stream<PublicCall> all() {
        return Stream.of(
                        buckets(),
                        files(),
                        listings(),
                        versions(),
                        uploads(),
                        conflicts(),
                        leases(),
                        access(),
                        operating())
                .flatMap(List::stream);
    }

    private static List<PublicCall> buckets() {
        return List.of(
                call("KeplerCluster.createBucket", FilledNode::newBucket),
                call("KeplerCluster.bucketInfo", node -> node.cluster.bucketInfo("box")),
                call(
                        "KeplerCluster.changeBucket",
                        node -> node.cluster.changeBucket(
                                "box", settings -> settings.withNote("note", node.newName()))),
                prepared("KeplerCluster.replaceSettings", node -> {
                    BucketInfo seen = node.cluster.bucketInfo("box");
                    return () ->
                            node.cluster.replaceSettings(seen, seen.settings().withNote("note", node.newName()));
                }),
                prepared("KeplerCluster.deleteBucket", node -> {
                    String name = node.newBucket();
                    return () -> node.cluster.deleteBucket(name);
                }),
                call(
                        "KeplerCluster.deleteBucket, with files",
                        node -> assertThatThrownBy(() -> node.cluster.deleteBucket("box"))
                                .isInstanceOf(PreconditionFailedException.class)),
                call("KeplerCluster.buckets", node -> node.cluster.buckets()).ofAll(),
                call("KeplerCluster.bucketPage", node -> node.cluster.bucketPage(PAGE)),
                call(
                        "KeplerCluster.listBuckets",
                        node -> node.cluster.listBuckets(PAGE).iterator().next()),
                call(
                        "DataKeys.rewrapStep",
                        node -> node.admin
                                .dataKeys()
                                .rewrapStepAsync(Optional.empty())
                                .get()),
                call("DataKeys.rewrap", node -> node.admin.dataKeys().rewrap(counts -> {}))
                        .ofAll(),
                call("Quotas.usage", node -> node.admin.quotas().usage("box")),
                call("Quotas.usagePage", node -> node.admin.quotas().usagePage(PAGE)),
                call("Quotas.count", node -> node.admin.quotas().count("box")).ofAll(),
                call("Quotas.set", node -> node.admin.quotas().set(node.newBucket(), Quota.NONE.withFiles(10))),
                call("KeplerCluster.status", node -> node.cluster.status()),
                call("KeplerCluster.members", node -> node.cluster.members()));
    }

    private static List<PublicCall> files() {
        return List.of(
                call("Bucket.write", node -> node.cluster.bucket("box").write("file", out -> out.write(1))),
                call("Bucket.put", node -> node.box.put("file", SMALL)),
                call("Bucket.put, fast", node -> node.box.put("fast", SMALL, PUT.withDurability(Durability.FAST))),
                call("Bucket.put, one more version", node -> node.history.put("key", SMALL)),
                call("Bucket.copy", node -> node.box.copy("chunked", "copy", PUT)),
                call(
                        "Bucket.copyBatch",
                        node -> assertThat(node.box
                                        .copyBatch(List.of(Copy.of(Piece.of("box", "chunked"), "copy")))
                                        .get(0)
                                        .failure())
                                .isEmpty()),
                call("Bucket.append", node -> node.box.append("log", new ByteArrayInputStream(new byte[10]), PUT)),
                call("Bucket.join", node -> node.box.join("copy", List.of(Piece.of("box", "chunked")), PUT)),
                prepared("Bucket.move", node -> {
                    String key = node.newFile();
                    return () -> node.box.move(key, "moved");
                }),
                prepared("Bucket.delete", node -> {
                    String key = node.newFile();
                    return () -> node.box.delete(key);
                }),
                prepared("Bucket.deleteAll", node -> {
                    List<String> keys = List.of(node.newFile(), node.newFile());
                    return () -> node.box.deleteAll(keys);
                }),
                prepared("Bucket.deleteBatch", node -> {
                    Deletion old = Deletion.ofVersion("key", node.oldVersion());
                    return () -> node.history.deleteBatch(List.of(old));
                }),
                call(
                                "Bucket.dryRunExpiry",
                                node -> assertThat(node.box.dryRunExpiry(
                                                ExpiryRule.files("", Duration.ofDays(1)), Instant.now()))
                                        .isEmpty())
                        .ofAll(),
                call(
                                "Bucket.countExpired",
                                node -> assertThat(node.box.countExpired(
                                                ExpiryRule.files("", Duration.ofDays(1)), Instant.now()))
                                        .isZero())
                        .ofAll(),
                call("Bucket.get", node -> node.box.get("file")),
                call("Bucket.get, of many versions", node -> node.history.get("key")),
                call("Bucket.open", node -> node.box.open("file").close()),
                call("Bucket.snapshot", node -> node.box.snapshot("joined", GET)),
                call("Bucket.exists", node -> node.box.exists("file")),
                call("Bucket.find", node -> node.box.find("missing")),
                call("Bucket.head", node -> node.box.head("file", GET)),
                call(
                        "Bucket.annotate",
                        node -> node.box.annotate("file", Optional.empty(), notes -> notes.withTag(node.newName()))),
                call(
                        "FileSnapshot.stream",
                        node -> node.box.snapshot("chunked", GET).stream(0, 10)
                                .transferTo(OutputStream.nullOutputStream())),
                call(
                        "FileSnapshot.read",
                        node -> node.box
                                .snapshot("chunked", GET)
                                .readAsync(0, 10)
                                .join()),
                call(
                                "FileSnapshot.parts",
                                node -> node.box.snapshot("joined", GET).parts())
                        .ofAll());
    }

    private static List<PublicCall> listings() {
        return List.of(
                call("Bucket.listPage", node -> node.box.listPage(PAGE)),
                call("Bucket.listPage, folders", node -> node.box.listPage(PAGE.withDelimiter("/"))),
                call("Bucket.listPage, local", node -> node.box.listPage(PAGE.withConsistency(Consistency.LOCAL))),
                call(
                        "Bucket.listPage, local with pending writes",
                        node -> node.cluster.bucket("waiting").listPage(PAGE.withConsistency(Consistency.LOCAL))),
                call("Bucket.listPage, behind markers", node -> node.history.listPage(PAGE)),
                call("Bucket.listPage, a folder of markers", node -> node.history.listPage(PAGE.withDelimiter("/"))),
                call("Bucket.list", node -> node.box.list(PAGE).iterator().next()),
                call(
                        "Bucket.stream",
                        node -> assertThat(node.box.stream(PAGE).findFirst()).isPresent()),
                prepared("Bucket.changePage", node -> {
                    String cursor = node.recentCursor();
                    return () -> node.box.changePage(Optional.of(cursor));
                }),
                prepared("Bucket.changes", node -> {
                    String cursor = node.recentCursor();
                    return () -> FirstChange.of(node.box.changes(Optional.of(cursor)));
                }));
    }

    private static List<PublicCall> versions() {
        return List.of(
                call("Versions.listPage", node -> node.history.versions().listPage(PAGE, Optional.empty())),
                call(
                        "Versions.listPage, within a key",
                        node -> node.history
                                .versions()
                                .listPage(PAGE.withAfter("key"), Optional.of(node.oldVersion()))),
                call(
                                "Versions.list",
                                node -> node.history
                                        .versions()
                                        .list("kept/")
                                        .iterator()
                                        .next())
                        .ofAll(),
                call(
                        "Versions.find",
                        node -> assertThat(node.history.versions().find("key", Optional.of(node.oldVersion())))
                                .isPresent()),
                call("Versions.snapshot", node -> node.history.versions().snapshot("key", node.oldVersion(), GET)),
                call(
                        "Versions.delete",
                        node -> assertThat(node.history
                                        .versions()
                                        .delete("key", node.oldVersion(), DeleteOptions.defaults()))
                                .isPresent()),
                call("Versions.delete, many", node -> {
                    for (int i = 0; i < 10; i++) {
                        assertThat(node.history.versions().delete("key", node.oldVersion(), DeleteOptions.defaults()))
                                .isPresent();
                    }
                }),
                prepared("Versions.replaceNotes", node -> {
                    FileInfo seen = node.history
                            .versions()
                            .find("key", Optional.of(node.oldVersion()))
                            .orElseThrow()
                            .file();
                    return () -> node.history.versions().replaceNotes(seen, Notes.NONE.withTag("new"), false);
                }));
    }

    private static List<PublicCall> uploads() {
        return List.of(
                call("Bucket.beginParts", node -> node.box.beginParts("upload", PUT)),
                call("PartUploads.begin", node -> node.box.partUploads().begin("upload", Optional.empty(), PUT)),
                call("PartUploads.listPage", node -> node.box.partUploads().listPage(PAGE)),
                call(
                                "PartUploads.list",
                                node -> node.box
                                        .partUploads()
                                        .list("open/")
                                        .iterator()
                                        .next())
                        .ofAll(),
                call("PartUploads.resume", node -> node.box.partUploads().resume("resumed", node.localFile, PUT)),
                call("PartUpload.info", node -> node.longUpload.info()),
                call("PartUpload.put", node -> node.longUpload.put(1, SMALL)),
                call("PartUpload.join", node -> node.longUpload.join(1, Piece.of("box", "chunked"), PUT)),
                call("PartUpload.parts", node -> node.longUpload.parts()).ofAll(),
                call("PartUpload.partsAfter", node -> node.longUpload.partsAfter(5, 10)),
                prepared("PartUpload.complete", node -> {
                    PartUpload upload = node.upload("upload", 1);
                    return () -> upload.complete(PUT);
                }),
                prepared("PartUpload.complete, many parts", node -> {
                            PartUpload upload = node.upload("upload", node.things);
                            return () -> upload.complete(PUT);
                        })
                        .ofAll(),
                prepared("PartUpload.completeFrom", node -> {
                    PartUpload upload =
                            node.box.partUploads().begin("upload", Optional.of(new PartLayout(SMALL.length)), PUT);
                    return () -> upload.completeFrom(node.localFile, PUT);
                }),
                prepared("PartUpload.abort", node -> node.upload("upload", 1)::abort));
    }

    private static List<PublicCall> conflicts() {
        return List.of(
                call(
                        "Conflicts.listPage",
                        node -> assertThat(node.box.conflicts().listPage(PAGE).conflicts())
                                .isNotEmpty()),
                call(
                                "Conflicts.list",
                                node -> node.box.conflicts().list("").iterator().next())
                        .ofAll(),
                prepared("Conflicts.snapshot", node -> {
                    FileInfo loser = node.newConflict();
                    return () -> node.box.conflicts().snapshot(loser.key(), loser.version(), GET);
                }),
                prepared("Conflicts.drop", node -> {
                    FileInfo loser = node.newConflict();
                    return () -> assertThat(node.box.conflicts().drop(loser.key(), loser.version()))
                            .isTrue();
                }),
                prepared("Conflicts.promote", node -> {
                    Conflict conflict = node.box
                            .conflicts()
                            .list(node.newConflict().key())
                            .iterator()
                            .next();
                    return () -> node.box.conflicts().promote(conflict, PUT);
                }));
    }

    private static List<PublicCall> leases() {
        return List.of(
                call("Lease.acquire", node -> Lease.acquire(node.box, node.newName(), LEASE)),
                prepared("Lease.renew", node -> Lease.acquire(node.box, node.newName(), LEASE)::renew),
                prepared("Lease.release", node -> Lease.acquire(node.box, node.newName(), LEASE)::release),
                prepared("Lease.close", node -> Lease.acquire(node.box, node.newName(), LEASE)::close));
    }

    private static List<PublicCall> access() {
        return List.of(
                call("AccessKeys.create", FilledNode::newKey),
                call(
                        "AccessKeys.importKey",
                        node -> node.admin
                                .accessKeys()
                                .importKey(node.newName(), "the-secret-of-some-key", AccessKeyOptions.named("some"))),
                call("AccessKeys.list", node -> node.admin.accessKeys().list()).ofAll(),
                call("AccessKeys.export", node -> node.admin.accessKeys().export())
                        .ofAll(),
                call("AccessKeys.listPage", node -> node.admin.accessKeys().listPage(PAGE)),
                call("AccessKeys.get", node -> node.admin.accessKeys().get(node.s3.keyId())),
                call(
                        "AccessKeys.change",
                        node -> node.admin
                                .accessKeys()
                                .change(node.s3.keyId(), AccessKeyOptions.named(node.newName()))),
                prepared("AccessKeys.remove", node -> {
                    String id = node.newKey();
                    return () -> node.admin.accessKeys().remove(id);
                }),
                call(
                        "AccessKeys.signUpload",
                        node -> node.admin.accessKeys().signUpload("box", "file", 1, Duration.ofHours(1))),
                call(
                        "AccessKeys.signLink",
                        node -> node.admin
                                .accessKeys()
                                .signLink("box", "file", Optional.empty(), Duration.ofHours(1))));
    }

    private static List<PublicCall> operating() {
        return List.of(
                call("ClusterAdmin.manifestOwners", node -> node.admin.manifestOwners("box", "file")),
                call("ClusterAdmin.chunks", node -> node.admin.chunks("box", "chunked", 0, 10)),
                call(
                        "ClusterAdmin.chunk",
                        node -> node.admin.chunk(
                                node.admin.chunks("box", "chunked", 0, 1).get(0))),
                call("ClusterViews.status", node -> node.admin.views().status()),
                call("ClusterViews.formerMembers", node -> node.admin.views().formerMembers()),
                refused("ClusterViews.drain", node -> node.admin.views().drain(self(node))),
                call("ClusterViews.cancelDrain", node -> node.admin.views().cancelDrain(self(node))),
                call("ClusterViews.shrinkTo", node -> node.admin.views().shrinkTo(List.of(self(node)))),
                call(
                        "ClusterViews.awaitShrinkTo",
                        node -> node.admin.views().awaitShrinkTo(List.of(self(node)), left -> {})),
                call("ClusterViews.drainAllBut", node -> node.admin.views().drainAllBut(List.of(self(node)))),
                refused("ClusterViews.evict", node -> node.admin.views().evict(self(node))),
                refused("ClusterViews.merge", node -> node.admin.views().merge(new UUID(0, 1))),
                refused("ClusterViews.force", node -> node.admin.views().force(List.of(self(node)))),
                call("ClusterRepair.status", node -> node.admin.repair().status()),
                call("ClusterRepair.missingFiles", node -> node.admin.repair().missingFiles("", 10)),
                call("ClusterRepair.start", node -> node.admin.repair().start(RepairJob.QUEUE)),
                call("ClusterRepair.pause", node -> node.admin.repair().pause(RepairJob.SCRUB)),
                call("ClusterRepair.resume", node -> node.admin.repair().resume(RepairJob.QUEUE)),
                call("ClusterRepair.throttle", node -> node.admin.repair().throttle(1 << 30)),
                call("Mirrors.list", node -> node.admin.mirrors().list()),
                call("Mirrors.add", node -> node.admin.mirrors().add("history", "offsite", MirrorOptions.defaults())),
                call(
                        "Mirrors.addWebhook",
                        node -> node.admin.mirrors().addWebhook("box", "offsite", List.of(EventFilter.ALL))),
                prepared("Mirrors.addWebhook, right after many writes", node -> {
                    String busy = node.newBucket();
                    for (int i = 0; i < 4 * node.things; i++) {
                        node.cluster.bucket(busy).put("file-" + i, SMALL);
                    }
                    return () -> node.admin.mirrors().addWebhook(busy, "offsite", List.of(EventFilter.ALL));
                }),
                call(
                        "Mirrors.importRule",
                        node -> node.admin
                                .mirrors()
                                .importRule(
                                        "history",
                                        "offsite",
                                        new Mirrors.Rule(FollowerStatus.Kind.MIRROR, false, Map.of()))),
                call("Mirrors.pause", node -> node.admin.mirrors().pause("history", "offsite")),
                call("Mirrors.resume", node -> node.admin.mirrors().resume("history", "offsite")),
                call("Mirrors.restart", node -> node.admin.mirrors().restart("history", "offsite", Mirrors.Start.ALL)),
                call("Mirrors.failedKeys", node -> node.admin.mirrors().failedKeys("history", "offsite")),
                call("Mirrors.keyWarning", node -> node.admin.mirrors().keyWarning("history", "offsite")),
                call("Mirrors.remove", node -> node.admin.mirrors().remove(node.newMirror(), "offsite")),
                call("ClusterUpgrade.status", node -> node.admin.upgrade().status()),
                call("ClusterUpgrade.hold", node -> node.admin.upgrade().hold()),
                call("ClusterUpgrade.resume", node -> node.admin.upgrade().resume()),
                call("ClusterUpgrade.finish", node -> node.admin.upgrade().finish()));
    }

    /** A single node refuses it. What it would start moves all that a node owns. */
    private static PublicCall refused(String name, PublicCall.Unprepared change) {
        return call(
                name,
                node -> assertThatThrownBy(() -> change.on(node)).isInstanceOf(PreconditionFailedException.class));
    }

    private static NodeId self(FilledNode node) {
        return node.gateways.nodes.get(0).id();
    }

    /** Takes one change of a feed, and ends the subscription. */
    private static final class FirstChange implements Flow.Subscriber<Change> {

        private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
        private final CompletableFuture<Change> first = new CompletableFuture<>();

        static void of(Flow.Publisher<Change> feed) throws Exception {
            FirstChange subscriber = new FirstChange();
            feed.subscribe(subscriber);
            subscriber.first.get(1, TimeUnit.MINUTES);
            subscriber.subscription.join().cancel();
        }

        @Override
        public void onSubscribe(Flow.Subscription given) {
            subscription.complete(given);
            given.request(1);
        }

        @Override
        public void onNext(Change change) {
            first.complete(change);
        }

        @Override
        public void onError(Throwable failure) {
            first.completeExceptionally(failure);
        }

        @Override
        public void onComplete() {}
    }
}
