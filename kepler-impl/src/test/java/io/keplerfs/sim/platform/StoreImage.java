package io.keplerfs.sim.platform;

import com.google.common.collect.MapDifference;
import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** All that the public API tells of a cluster, as texts by their subject. Reading it changes nothing. */
public record StoreImage(Map<String, String> facts) {
    private static final VersionId NO_SUCH_VERSION = VersionId.notBefore(1, 1);
    private static final Pattern TOKEN = Pattern.compile("fencing token (\\d+)");

    /** Reads all buckets and access keys, and of each bucket the files that {@link StoreChanges} writes. */
    public static StoreImage of(KeplerCluster cluster) throws IOException {
        Map<String, String> facts = new TreeMap<>();
        ClusterAdmin admin = ClusterAdmin.of(cluster);
        for (BucketInfo info : cluster.buckets()) {
            String name = info.name();
            facts.put(
                    "settings of " + name,
                    RestorePlan.portable(info.settings()) + " "
                            + new TreeMap<>(
                                    RestorePlan.portable(info.settings()).notes()));
            facts.put("quota of " + name, admin.quotas().usage(name).quota().toString());
            addFiles(cluster.bucket(name), facts);
        }
        for (AccessKeys.Created key : admin.accessKeys().export()) {
            facts.put("access key " + key.key().id(), key.key() + " " + key.secret());
        }
        return new StoreImage(facts);
    }

    private static void addFiles(Bucket bucket, Map<String, String> facts) throws IOException {
        Map<String, Integer> places = new TreeMap<>();
        for (FileVersion version : bucket.versions().list(StoreChanges.FOLDER)) {
            String key = version.file().key();
            facts.put(bucket.name() + "/" + key + " #" + places.merge(key, 1, Integer::sum), describe(bucket, version));
        }
        for (String key : StoreChanges.KEYS) {
            try {
                bucket.versions()
                        .delete(key, NO_SUCH_VERSION, DeleteOptions.defaults().withFencingToken(0));
            } catch (PreconditionFailedException fenced) {
                Matcher token = TOKEN.matcher(String.valueOf(fenced.getMessage()));
                facts.put("token of " + bucket.name() + "/" + key, token.find() ? token.group(1) : fenced.toString());
            }
        }
    }

    private static String describe(Bucket bucket, FileVersion version) throws IOException {
        FileInfo file = version.file();
        String head = file.etag() + " of " + file.modifiedAt() + (file.versioned() ? ", versioned" : "");
        if (version.marker()) {
            return "marker " + head;
        }
        FileSnapshot snapshot = bucket.versions().snapshot(file.key(), file.version(), GetOptions.defaults());
        try (InputStream bytes = snapshot.stream()) {
            return List.of(
                            head,
                            Hashing.sha256().hashBytes(bytes.readAllBytes()),
                            file.contentType(),
                            new TreeMap<>(file.metadata()),
                            file.tag(),
                            new TreeMap<>(file.notes().pairs()),
                            file.notes().hold(),
                            snapshot.parts().stream()
                                    .map(part -> part.number() + ":" + part.sizeBytes() + ":" + part.tag())
                                    .toList())
                    .toString();
        }
    }

    /** Says what the later image has lost, gained or changed. */
    public List<String> differencesTo(StoreImage later) {
        MapDifference<String, String> difference = Maps.difference(facts, later.facts);
        return Stream.of(
                        difference.entriesOnlyOnLeft().entrySet().stream().map(fact -> "lost: " + fact),
                        difference.entriesOnlyOnRight().entrySet().stream().map(fact -> "new: " + fact),
                        difference.entriesDiffering().entrySet().stream().map(fact -> "changed: " + fact))
                .flatMap(lines -> lines)
                .toList();
    }
}
