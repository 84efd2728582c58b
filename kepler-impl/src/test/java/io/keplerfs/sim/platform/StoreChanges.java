package io.keplerfs.sim.platform;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** Makes each kind of change that a backup must keep, at random, to a few keys. Its calls block. */
public final class StoreChanges {
    static final String FOLDER = "kept/";
    static final List<String> KEYS =
            IntStream.range(0, 5).mapToObj(number -> FOLDER + number).toList();

    private static final Instant FAR_AWAY = Instant.parse("2999-01-01T00:00:00Z");

    private final RandomGenerator random;
    private final int largeBytes;
    private long token;

    /** @param largeBytes the size of a file that has several chunks */
    public StoreChanges(RandomGenerator random, int largeBytes) {
        this.random = random;
        this.largeBytes = largeBytes;
    }

    /** Changes a file, or one of its versions. */
    public void changeFile(KeplerCluster cluster, String name) throws IOException {
        Bucket bucket = cluster.bucket(name);
        boolean holds = cluster.bucketInfo(name).settings().holds();
        String key = KEYS.get(random.nextInt(KEYS.size()));
        try {
            switch (random.nextInt(12)) {
                case 0, 1, 2 -> bucket.put(key, bytes(), options(holds));
                case 3 -> bucket.put(key, new byte[] {1}, PutOptions.defaults());
                case 4 -> putParts(bucket, key);
                case 5 -> bucket.append(key, bytes());
                case 6 -> bucket.delete(key);
                case 7 -> bucket.delete(key, DeleteOptions.defaults().withFencingToken(++token));
                case 8 -> removeVersion(bucket, key);
                default -> annotate(bucket, key, holds);
            }
        } catch (ForbiddenException held) {
            // A hold has refused the change.
        }
    }

    /** Turns the versioning of a bucket on, or suspends it. */
    public void switchVersioning(KeplerCluster cluster, String name) throws IOException {
        cluster.changeBucket(
                name,
                now -> now.withVersioning(now.versioning() == Versioning.ON ? Versioning.SUSPENDED : Versioning.ON));
    }

    private byte[] bytes() {
        byte[] content = new byte[random.nextInt(5) == 0 ? largeBytes : random.nextInt(40)];
        random.nextBytes(content);
        return content;
    }

    private PutOptions options(boolean holds) {
        PutOptions options = PutOptions.defaults()
                .withContentType("text/kind" + random.nextInt(3))
                .withMetadata("writer", "user " + random.nextInt(3))
                .withNotes(changed(Notes.NONE, holds));
        return random.nextBoolean() ? options.withFencingToken(++token) : options;
    }

    private Notes changed(Notes notes, boolean holds) {
        return switch (random.nextInt(holds ? 5 : 2)) {
            case 0 -> notes.with("state", "step " + random.nextInt(100));
            case 1 -> notes.withTag("tag" + random.nextInt(100));
            case 2 -> notes.withHold(notes.hold().withRetention(Hold.Mode.COMPLIANCE, FAR_AWAY));
            default -> notes.withHold(notes.hold().withLegal(!notes.hold().legal()));
        };
    }

    private void putParts(Bucket bucket, String key) throws IOException {
        PartUpload upload = bucket.beginParts(key, PutOptions.defaults());
        upload.put(1, new byte[] {1, 2});
        upload.put(2, new byte[] {(byte) random.nextInt()});
        upload.complete(PutOptions.defaults());
    }

    private Optional<FileVersion> anyVersion(Bucket bucket, String key) {
        List<FileVersion> versions = new ArrayList<>();
        bucket.versions().list(key).forEach(versions::add);
        return versions.isEmpty() ? Optional.empty() : Optional.of(versions.get(random.nextInt(versions.size())));
    }

    private void removeVersion(Bucket bucket, String key) throws IOException {
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            Optional<FileVersion> version = anyVersion(bucket, key);
            if (version.isPresent()) {
                bucket.versions().delete(key, version.get().file().version(), DeleteOptions.defaults());
            }
        }
    }

    private void annotate(Bucket bucket, String key, boolean holds) throws IOException {
        Optional<FileInfo> file =
                anyVersion(bucket, key).filter(version -> !version.marker()).map(FileVersion::file);
        if (file.isPresent()) {
            bucket.versions().replaceNotes(file.get(), changed(file.get().notes(), holds), false);
        }
    }
}
