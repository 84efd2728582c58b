package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ChangePage;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;

/**
 * Makes one write of every kind in each round, and remembers what the cluster must have. Each client knows one node, so no other
 * node hides a failure. Used by one thread at a time.
 */
final class EveryWrite implements AutoCloseable {
    private static final String FILES = "files";
    private static final String VAULT = "vault";
    private static final String OBJECTS = "objects";
    private static final int INLINE = 2_000;
    private static final int CHUNKED = 140_000;
    private static final Hold HOLD =
            Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, Instant.parse("2200-01-01T00:00:00Z"));

    private final S3Daemons cluster;
    private final Random random = new Random(1);
    private final Map<Daemon, KeplerCluster> clients = new HashMap<>();
    private final Map<Daemon, S3Client> s3Clients = new HashMap<>();

    private final Map<String, byte[]> files = new TreeMap<>();
    private final Map<String, byte[]> objects = new TreeMap<>();
    private final List<Kept> versions = new ArrayList<>();
    private final List<AccessKeys.Created> keys = new ArrayList<>();
    private final List<String> buckets = new ArrayList<>(List.of(FILES, VAULT, OBJECTS));

    /** The keys of {@link #FILES} as a subscriber knows them. Its cursor passes from one release to the other. */
    private final Map<String, Boolean> deletedByFeed = new HashMap<>();

    private Optional<String> cursor = Optional.empty();

    /** Begun in the round before, so that other nodes and releases complete it. */
    private Optional<Unfinished> unfinished = Optional.empty();

    /** Takes ten seconds while a node is away, so no round waits for it then. */
    private CompletableFuture<Void> bucketDelete = CompletableFuture.completedFuture(null);

    private record Kept(String key, VersionId version, byte[] content, Hold hold) {}

    private record Unfinished(String key, String id, byte[] firstPart) {}

    private EveryWrite(S3Daemons cluster) {
        this.cluster = cluster;
    }

    static EveryWrite create(S3Daemons cluster) throws IOException {
        EveryWrite writes = new EveryWrite(cluster);
        Daemon first = cluster.daemons().a();
        writes.client(first).createBucket(FILES);
        writes.client(first)
                .createBucket(
                        VAULT,
                        BucketSettings.DEFAULTS
                                .withVersioning(BucketSettings.Versioning.ON)
                                .withHolds());
        writes.s3(first).createBucket(create -> create.bucket(OBJECTS));
        return writes;
    }

    /** @param allAreUp false while a node is away, for which a put with {@link Durability#ALL} would wait */
    void round(int round, Daemon writer, Daemon reader, boolean allAreUp) throws IOException {
        String folder = round + "/";
        Bucket bucket = client(writer).bucket(FILES);
        puts(bucket, folder, allAreUp);
        conditionsAndCopies(bucket, client(reader).bucket(FILES), folder);
        parts(bucket, folder);
        versions(client(writer).bucket(VAULT), client(reader).bucket(VAULT), "ledger-" + round / 4);
        objects(s3(writer), s3(reader), folder);
        keysAndBuckets(client(writer), client(reader), round, allAreUp);
        follow(bucket);
    }

    /** Four letters at random, which compress to a third. */
    private byte[] bytes(int count) {
        byte[] content = new byte[count];
        for (int i = 0; i < count; i++) {
            content[i] = (byte) ('a' + random.nextInt(4));
        }
        return content;
    }

    private FileInfo put(Bucket bucket, String key, int sizeBytes, PutOptions options) throws IOException {
        files.put(key, bytes(sizeBytes));
        return bucket.put(key, files.get(key), options);
    }

    private void puts(Bucket bucket, String folder, boolean allAreUp) throws IOException {
        for (Durability durability : Durability.values()) {
            if (allAreUp || durability != Durability.ALL) {
                put(
                        bucket,
                        folder + durability,
                        random.nextBoolean() ? INLINE : CHUNKED,
                        PutOptions.defaults().withDurability(durability));
            }
        }
    }

    private void conditionsAndCopies(Bucket bucket, Bucket other, String folder) throws IOException {
        String key = folder + "draft";
        FileInfo first = put(bucket, key, INLINE, PutOptions.ifAbsent());
        FileInfo second = put(other, key, CHUNKED, PutOptions.ifMatch(first.etag()));
        assertThatThrownBy(() -> bucket.put(key, bytes(1), PutOptions.ifMatch(first.etag())))
                .isInstanceOf(PreconditionFailedException.class);
        bucket.copy(key, folder + "copy", PutOptions.defaults());
        assertThat(bucket.delete(key, DeleteOptions.ifMatch(second.etag()))).isTrue();
        files.put(folder + "copy", files.remove(key));
        assertThat(other.get(folder + "copy")).isEqualTo(files.get(folder + "copy"));
    }

    private void parts(Bucket bucket, String folder) throws IOException {
        if (unfinished.isPresent()) {
            Unfinished earlier = unfinished.get();
            PartUpload upload = bucket.partUploads().get(earlier.key(), earlier.id());
            byte[] lastPart = bytes(INLINE);
            upload.put(2, lastPart);
            upload.complete(PutOptions.defaults());
            files.put(
                    earlier.key(),
                    ByteBuffer.allocate(CHUNKED + INLINE)
                            .put(earlier.firstPart())
                            .put(lastPart)
                            .array());
        }
        PartUpload upload = bucket.beginParts(folder + "parts", PutOptions.defaults());
        unfinished = Optional.of(new Unfinished(folder + "parts", upload.id(), bytes(CHUNKED)));
        upload.put(1, unfinished.get().firstPart());
    }

    private void versions(Bucket vault, Bucket other, String key) throws IOException {
        byte[] content = bytes(random.nextBoolean() ? INLINE : CHUNKED);
        Hold hold = random.nextBoolean() ? HOLD : Hold.NONE.withLegal(true);
        VersionId held = vault.put(key, content, PutOptions.defaults().withNotes(Notes.NONE.withHold(hold)))
                .version();
        versions.add(new Kept(key, held, content, hold));
        VersionId removed = other.put(key, bytes(INLINE)).version();
        vault.delete(key);
        assertThat(vault.versions().delete(key, removed, DeleteOptions.defaults()))
                .isPresent();
        assertThatThrownBy(() -> other.versions().delete(key, held, DeleteOptions.defaults()))
                .isInstanceOf(ForbiddenException.class);
    }

    private void objects(S3Client s3, S3Client other, String folder) {
        String source = folder + "source";
        String copy = folder + "copy";
        String parts = folder + "parts";
        objects.put(copy, bytes(CHUNKED));
        s3.putObject(
                put -> put.bucket(OBJECTS).key(source).serverSideEncryption(ServerSideEncryption.AES256),
                RequestBody.fromBytes(objects.get(copy)));
        other.copyObject(call -> call.sourceBucket(OBJECTS)
                .sourceKey(source)
                .destinationBucket(OBJECTS)
                .destinationKey(copy));
        s3.deleteObject(delete -> delete.bucket(OBJECTS).key(source));

        objects.put(parts, bytes(CHUNKED));
        String id = s3.createMultipartUpload(begin -> begin.bucket(OBJECTS).key(parts))
                .uploadId();
        String etag = other.uploadPart(
                        part -> part.bucket(OBJECTS).key(parts).uploadId(id).partNumber(1),
                        RequestBody.fromBytes(objects.get(parts)))
                .eTag();
        CompletedPart part = CompletedPart.builder().partNumber(1).eTag(etag).build();
        s3.completeMultipartUpload(
                end -> end.bucket(OBJECTS).key(parts).uploadId(id).multipartUpload(all -> all.parts(part)));
    }

    /**
     * Every second round removes the key and the bucket of the round before. While a node is away, each round removes that bucket, unless
     * a delete is still running.
     */
    private void keysAndBuckets(KeplerCluster writer, KeplerCluster other, int round, boolean allAreUp)
            throws IOException {
        if (round % 2 == 1) {
            ClusterAdmin.of(other)
                    .accessKeys()
                    .remove(keys.remove(keys.size() - 1).key().id());
        }
        if (allAreUp && round % 2 == 1) {
            other.deleteBucket(buckets.remove(buckets.size() - 1));
        } else if (!allAreUp && bucketDelete.isDone()) {
            awaitBucketDelete();
            bucketDelete = other.deleteBucketAsync(buckets.remove(buckets.size() - 1));
        }
        keys.add(ClusterAdmin.of(writer)
                .accessKeys()
                .create(AccessKeyOptions.named("round-" + round).withRights(Rights.NONE.with(Right.READ, FILES))));
        buckets.add(writer.createBucket("round-" + round).name());
    }

    /** Waits for the delete that a round has left running, and throws its failure. */
    void awaitBucketDelete() {
        bucketDelete.join();
    }

    private void follow(Bucket bucket) throws IOException {
        ChangePage page;
        do {
            page = bucket.changePage(cursor);
            page.changes().forEach(change -> deletedByFeed.put(change.key(), change.deleted()));
            cursor = Optional.of(page.cursor());
        } while (page.more());
    }

    /** Checks that the cluster has exactly what was written. */
    void verify(Daemon node) throws IOException {
        awaitBucketDelete();
        KeplerCluster client = client(node);
        verifyFiles(client.bucket(FILES));
        verifyVersions(client.bucket(VAULT));
        assertThat(client.bucket(OBJECTS).list(""))
                .extracting(FileInfo::key)
                .containsExactlyElementsOf(objects.keySet());
        objects.forEach((key, content) -> assertThat(
                        s3(node).getObjectAsBytes(get -> get.bucket(OBJECTS).key(key))
                                .asByteArray())
                .as(key)
                .isEqualTo(content));
        assertThat(client.buckets()).extracting(BucketInfo::name).containsExactlyInAnyOrderElementsOf(buckets);
        verifyKeys(node);
    }

    private void verifyFiles(Bucket bucket) throws IOException {
        await("the fast writes have arrived, and the feed has told all")
                .atMost(Daemons.PATIENCE)
                .pollInSameThread()
                .untilAsserted(() -> {
                    assertThat(bucket.list("")).extracting(FileInfo::key).containsExactlyElementsOf(files.keySet());
                    follow(bucket);
                    assertThat(deletedByFeed.keySet())
                            .filteredOn(key -> !deletedByFeed.get(key))
                            .hasSameElementsAs(files.keySet());
                });
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            assertThat(bucket.get(file.getKey())).as(file.getKey()).isEqualTo(file.getValue());
        }
    }

    private void verifyVersions(Bucket vault) throws IOException {
        Map<VersionId, Hold> holds = new HashMap<>();
        for (Kept kept : versions) {
            holds.put(kept.version(), kept.hold());
            FileSnapshot stored = vault.versions().snapshot(kept.key(), kept.version(), GetOptions.defaults());
            assertThat(stored.readAsync(0, (int) stored.info().sizeBytes()).join())
                    .as(kept.key())
                    .isEqualTo(kept.content());
        }
        Map<VersionId, Hold> listed = new HashMap<>();
        int markers = 0;
        for (FileVersion version : vault.versions().list("")) {
            if (version.marker()) {
                markers++;
            } else {
                listed.put(version.file().version(), version.file().notes().hold());
            }
        }
        assertThat(listed).isEqualTo(holds);
        assertThat(markers).as("markers").isEqualTo(versions.size());
    }

    private void verifyKeys(Daemon node) throws IOException {
        assertThat(ClusterAdmin.of(client(node)).accessKeys().list())
                .filteredOn(key -> key.name().startsWith("round-"))
                .containsExactlyInAnyOrder(
                        keys.stream().map(AccessKeys.Created::key).toArray(AccessKey[]::new));
        for (AccessKeys.Created key : keys) {
            try (KeplerCluster holder = KeplerCluster.connect(node.url(), key.credentials())) {
                assertThat(holder.bucket(FILES).find("0/copy"))
                        .as(key.key().name())
                        .isPresent();
            }
        }
    }

    private KeplerCluster client(Daemon node) {
        return clients.computeIfAbsent(node, Daemon::connect);
    }

    private S3Client s3(Daemon node) {
        return s3Clients.computeIfAbsent(
                node,
                unused -> cluster.endpoint(node)
                        .configure(S3Client.builder())
                        .httpClientBuilder(Apache5HttpClient.builder().socketTimeout(Daemons.PATIENCE))
                        .build());
    }

    /** Closes the connections to a node that stops. The SDK would fail on them, because it repeats no call here. */
    void disconnect(Daemon node) {
        Optional.ofNullable(clients.remove(node)).ifPresent(KeplerCluster::close);
        Optional.ofNullable(s3Clients.remove(node)).ifPresent(S3Client::close);
    }

    @Override
    public void close() {
        cluster.daemons().all().forEach(this::disconnect);
    }
}
