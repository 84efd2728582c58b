package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a user can observe of a bucket at one moment.
 *
 * @param histories the versions and delete markers of each key, the newest first
 * @param ownKeys what a file system keeps for itself
 */
record BucketState(BucketSettings settings, Map<String, List<Version>> histories, Set<String> ownKeys) {
    static final String ANONYMOUS = "anonymous";

    /** @param stored the bytes that a node without a key file can read */
    record Version(FileInfo file, boolean isMarker, String content, String stored) {
        /** What a restore must give back. */
        List<Object> essence() {
            return isMarker ? List.of() : List.of(content, file.contentType(), file.metadata());
        }

        /** A data key without the name of a key hides nothing. */
        boolean isEncrypted() {
            return !stored.equals(content)
                    && !file.notes()
                            .pairs()
                            .getOrDefault(S3Notes.ENCRYPTION, "")
                            .startsWith("S3  ");
        }
    }

    /** A node that was cut off may have missed the end of a restore. A listing does not come from its cache. */
    private static BucketSettings settingsOf(KeplerCluster cluster, String name) throws IOException {
        BucketInfo cached = cluster.bucketInfo(name);
        List<BucketInfo> listed =
                cached.settings().notes().containsKey(RestorePlan.RESTORING) ? cluster.buckets() : List.of();
        return listed.stream()
                .filter(bucket -> bucket.name().equals(name))
                .findFirst()
                .orElse(cached)
                .settings();
    }

    /** A missing bucket has no settings and no files. */
    static BucketState of(KeplerCluster cluster, String name) throws IOException {
        BucketSettings settings;
        try {
            settings = settingsOf(cluster, name);
        } catch (NotFoundException missing) {
            return new BucketState(BucketSettings.DEFAULTS, Map.of(), Set.of());
        }
        Bucket bucket = cluster.bucket(name);
        Map<String, List<Version>> histories = new TreeMap<>();
        for (FileVersion version : bucket.versions().list("")) {
            FileInfo file = version.file();
            String content = version.marker() ? "" : read(bucket, file, GetOptions.defaults());
            String stored = version.marker()
                    ? ""
                    : read(bucket, file, GetOptions.defaults().withStoredBytes());
            histories
                    .computeIfAbsent(file.key(), first -> new ArrayList<>())
                    .add(new Version(file, version.marker(), content, stored));
        }
        Set<String> ownKeys = new TreeSet<>();
        bucket.versions()
                .list(ReservedKeys.DIRECTORY + "/")
                .forEach(version -> ownKeys.add(version.file().key()));
        histories.keySet().removeAll(ownKeys);
        return new BucketState(settings, histories, ownKeys);
    }

    private static String read(Bucket bucket, FileInfo file, GetOptions options) throws IOException {
        try (InputStream bytes = bucket.versions().snapshot(file.key(), file.version(), options).stream()) {
            return new String(bytes.readAllBytes(), ISO_8859_1);
        } catch (ForbiddenException withoutKey) {
            return "no key opens it";
        }
    }

    List<Version> history(String key) {
        return histories.getOrDefault(key, List.of());
    }

    Optional<Version> current(String key) {
        return history(key).stream().findFirst().filter(newest -> !newest.isMarker());
    }

    /** Who S3 lets read a version, of the anonymous client and the user bob. It knows the documents that {@link BackupDraw} has. */
    Set<String> readers(Version version) {
        Map<String, String> notes = settings.notes();
        Set<String> grants = notes.getOrDefault(S3Notes.OWNERSHIP, "").contains("BucketOwnerEnforced")
                ? Set.of()
                : S3Notes.grantsIn(version.file().notes().pairs());
        String policy = notes.getOrDefault(S3Notes.POLICY, "");
        Set<String> readers = new TreeSet<>();
        if (grants.contains("READ:*all")
                && !notes.getOrDefault(S3Notes.BLOCK, "").contains("<IgnorePublicAcls>true")) {
            readers.add(ANONYMOUS);
        }
        if (!policy.contains("Deny")
                && (!readers.isEmpty() || grants.contains("READ:bob") || policy.contains("Allow"))) {
            readers.add("bob");
        }
        return version.isMarker() ? Set.of() : readers;
    }
}
