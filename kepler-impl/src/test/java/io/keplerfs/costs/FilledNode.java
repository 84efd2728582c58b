package io.keplerfs.costs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.Bucket;
import io.keplerfs.ChangePage;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One node in memory with both ports, and with a number of things of every kind. The bucket {@code box} has files, deleted files,
 * folders, conflicts, and open and completed uploads. {@code history} has a key with many versions, and keys that end in a marker.
 */
final class FilledNode implements AutoCloseable {

    static final byte[] SMALL = "some bytes".getBytes(UTF_8);
    static final PutOptions PUT = PutOptions.defaults();
    static final String WEB_DOMAIN = "web.example.com";
    static final String PART_TAG = "0123456789abcdef0123456789abcdef";

    /** A register holds about 300 versions before the first one moves into a page. */
    private static final int VERSIONS_PER_THING = 10;

    /** A manifest holds about 200 parts before they move into index chunks. */
    private static final int PARTS_PER_THING = 8;

    /** The step through the versions, in hundredths of them. Even at the usual size it leads into another page. */
    private static final int VERSION_STRIDE = 45;

    final int things;
    final StoreMeter meter = new StoreMeter();
    final RealGateways gateways;
    final KeplerCluster cluster;
    final ClusterAdmin admin;
    final S3Client s3;
    final Bucket box;
    final Bucket history;

    /** Of the key {@code many-parts} in the box. */
    final PartUpload longUpload;

    final Path localFile;

    private final Store store = InMemoryNetwork.create().newStore();
    private final List<VersionId> versions = new ArrayList<>();
    private int names;
    private int nextVersion;

    FilledNode(int things, Path directory) throws Exception {
        this.things = things;
        localFile = Files.write(directory.resolve("file-" + things), SMALL);
        Path keys = Files.writeString(directory.resolve("keys-" + things), "default " + "A".repeat(42) + "E=");
        gateways = new RealGateways(
                1,
                options -> options.clusterSecret(RealGateways.SECRET)
                        .store(() -> meter.counted(store))
                        .s3(s3 -> s3.withPort(0)
                                .withWebDomains(List.of(WEB_DOMAIN))
                                .withKeyFile(keys)));
        cluster = gateways.nodes.get(0).cluster();
        admin = ClusterAdmin.of(cluster);
        Rights all = Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*").with(Right.BUCKETS, "*");
        AccessKeys.Created key =
                admin.accessKeys().create(AccessKeyOptions.named("all").withRights(all));
        s3 = new S3Client(gateways.nodes.get(0).s3Uri().orElseThrow(), key.key().id(), key.secret());
        box = cluster.bucket("box");
        s3.put("history")
                .header("x-amz-bucket-object-lock-enabled", "true")
                .send()
                .isOk();
        history = cluster.bucket("history");
        box.put("chunked", new byte[2 << 20]);
        for (int i = 0; i < things; i++) {
            addOneOfEach();
        }
        for (int i = 0; i < VERSIONS_PER_THING * things; i++) {
            versions.add(history.put("key", new byte[100]).version());
        }
        addPendingWrites();
        // As if another node had the target, so that no follower adds to the counts.
        SystemBucket.create(cluster).put(SystemBucket.lease("offsite"), SMALL);
        admin.mirrors().add("history", "offsite", MirrorOptions.defaults());
        longUpload = upload("many-parts", things);
        upload("joined", PARTS_PER_THING * things).complete(PUT);
        awaitEmptyQueue();
    }

    private void addOneOfEach() throws IOException {
        newBucket();
        newKey();
        newConflict();
        box.put(newName() + "/file", SMALL);
        box.delete(newFile());
        box.beginParts("open/" + newName(), PUT);
        upload("completed/" + newName(), 1).complete(PUT);
        String hidden = "deleted/" + newName();
        history.put(hidden, SMALL);
        history.delete(hidden);
        history.put("kept/" + newName(), SMALL);
    }

    /** Fills the bucket {@code waiting} with fast writes. They have no task in the queue, so they stay as in a partition. */
    private void addPendingWrites() throws IOException {
        cluster.createBucket("waiting");
        cluster.bucket("waiting").put("file", SMALL);
        store.write(tables -> {
                    RegisterRow row = tables.register(BucketRecord.UNRECORDED
                            .withShards(BucketRecord.SPREAD_SHARDS)
                            .registerOf("waiting", "file"));
                    VersionId id = RegisterValue.decode(row.value()).id();
                    for (int i = 0; i < things; i++) {
                        RegisterKey key = BucketRecord.UNRECORDED
                                .withShards(BucketRecord.SPREAD_SHARDS)
                                .registerOf("waiting", "pending-" + i);
                        tables.putPendingWrite(new PendingWriteRow(key, id, row.accepted(), row.value()));
                    }
                    return row;
                })
                .join();
    }

    /** Waits until the chunks of what was replaced are released. */
    void awaitEmptyQueue() {
        await().pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(2))
                .until(() -> store.read(Store.Snapshot::queued).join() == 0);
    }

    /** Names rise, so that a new one does not come into the first page of a listing. */
    String newName() {
        return "name-" + (100_000 + names++);
    }

    @CanIgnoreReturnValue
    String newBucket() throws IOException {
        return cluster.createBucket(newName()).name();
    }

    @CanIgnoreReturnValue
    String newKey() throws IOException {
        return admin.accessKeys().create(AccessKeyOptions.named("some")).key().id();
    }

    /** Returns the name of a new bucket with a mirror to {@code offsite}. */
    String newMirror() throws IOException {
        return admin.mirrors()
                .add(newBucket(), "offsite", MirrorOptions.defaults())
                .bucket();
    }

    String newFile() throws IOException {
        return box.put("files/" + newName(), SMALL).key();
    }

    /** Stores a new file once more as a loser, which takes a partition otherwise. */
    @CanIgnoreReturnValue
    FileInfo newConflict() throws IOException {
        FileInfo file = box.put("files/" + newName(), SMALL);
        RegisterKey key =
                BucketRecord.UNRECORDED.withShards(BucketRecord.SPREAD_SHARDS).registerOf("box", file.key());
        return store.write(tables -> {
                    RegisterRow row = tables.register(key);
                    RegisterValue loser = RegisterValue.decode(row.value());
                    byte[] record = new ConflictRecord(loser.id(), 0, loser).toBytes();
                    tables.putRegister(new RegisterRow(
                            ConflictRecord.registerOf(key, loser.id()),
                            row.promised(),
                            row.accepted(),
                            loser.withPayload(record).encode(),
                            row.memory()));
                    return file;
                })
                .join();
    }

    /** Begins it over S3, so that both ports take it as theirs. */
    PartUpload upload(String key, int parts) throws IOException {
        PartUpload upload = box.partUploads()
                .get(key, s3.post("box/" + key + "?uploads").send().isOk().text("UploadId"));
        PutOptions tagged = PUT.withNotes(Notes.NONE.withTag(PART_TAG));
        for (int number = 1; number <= parts; number++) {
            upload.put(number, new ByteArrayInputStream(SMALL), tagged);
        }
        return upload;
    }

    /** An old version of {@code history/key}, far from the last one. The caller may remove it. */
    VersionId oldVersion() {
        nextVersion = (nextVersion + versions.size() * VERSION_STRIDE / 100) % versions.size();
        return versions.remove(nextVersion);
    }

    /** The cursor at the end of the feed of the box, behind which one file has changed. */
    String recentCursor() throws IOException {
        ChangePage page = box.changePage(Optional.empty());
        while (page.more()) {
            page = box.changePage(Optional.of(page.cursor()));
        }
        box.put("file", SMALL);
        return page.cursor();
    }

    @Override
    public void close() {
        gateways.close();
    }
}
