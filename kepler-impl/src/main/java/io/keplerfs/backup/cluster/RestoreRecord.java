package io.keplerfs.backup.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.CorruptFileException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.follow.feed.SystemBucket;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Tells all nodes how far the restore of their cluster has come. It is the file {@code restore/state} of the system bucket, and is written
 * before the first restored file:
 *
 * <pre>
 * {"format":1,"left":["photos"],"progress":"...","problem":"","replaces":["UUID"],"kept":["files/a.txt"],"gaps":["..."]}
 * </pre>
 *
 * @param left the buckets that are not restored yet. No node serves calls before it is empty
 * @param progress a sentence for the health of all nodes
 * @param problem why the last attempt at the first of those buckets has stopped. Otherwise empty
 * @param replaces the clusters that discovery remembered when the restore began
 * @param kept the files that the restore of an earlier release has left out, as bucket and key. The mirror leaves their copies at the target
 * @param gaps sentences of an earlier release on what else its restore may not have brought back
 */
public record RestoreRecord(
        List<String> left, String progress, String problem, List<UUID> replaces, List<String> kept, List<String> gaps) {
    private static final String KEY = "restore/state";
    private static final int FORMAT = 1;

    private static final Codec<RestoreRecord> JSON = Codec.object(json -> {
        json.format(FORMAT);
        return new RestoreRecord(
                json.field("left", RestoreRecord::left, Codec.TEXT.list()),
                json.field("progress", RestoreRecord::progress, Codec.TEXT),
                json.field("problem", RestoreRecord::problem, Codec.TEXT),
                json.field(
                        "replaces",
                        RestoreRecord::replaces,
                        Codec.TEXT.map(UUID::toString, UUID::fromString).list()),
                json.field("kept", RestoreRecord::kept, Codec.TEXT.list()),
                json.field("gaps", RestoreRecord::gaps, Codec.TEXT.list()));
    });

    public RestoreRecord {
        left = List.copyOf(left);
        replaces = List.copyOf(replaces);
        kept = List.copyOf(kept);
        gaps = List.copyOf(gaps);
    }

    static RestoreRecord beginning(List<String> buckets, List<UUID> replaces) {
        return new RestoreRecord(buckets, "the restore of the backup begins", "", replaces, List.of(), List.of());
    }

    /** Empty if this cluster has never restored. */
    static Optional<RestoreRecord> read(KeplerCluster cluster) throws KeplerException {
        try {
            return Optional.of(JSON.parse(
                            new String(cluster.bucket(SystemBucket.NAME).get(KEY), UTF_8))
                    .orElseThrow(() -> new CorruptFileException(SystemBucket.NAME + "/" + KEY + " cannot be read")));
        } catch (NotFoundException never) {
            return Optional.empty();
        }
    }

    /** The keys of a bucket whose copies must stay at the target, although the bucket lacks them. */
    public static Set<String> keptCopies(KeplerCluster cluster, String bucket) throws KeplerException {
        return read(cluster).stream()
                .flatMap(record -> record.kept.stream())
                .filter(file -> bucketOf(file).equals(bucket))
                .map(RestoreRecord::keyOf)
                .collect(Collectors.toSet());
    }

    /** @param token of the lease, so that a former restorer changes nothing */
    void write(KeplerCluster cluster, long token) throws KeplerException {
        cluster.bucket(SystemBucket.NAME)
                .put(
                        KEY,
                        JSON.bytes(this),
                        PutOptions.defaults()
                                .withContentType("application/json")
                                .withFencingToken(token));
    }

    private static String bucketOf(String file) {
        return file.substring(0, file.indexOf('/'));
    }

    private static String keyOf(String file) {
        return file.substring(file.indexOf('/') + 1);
    }

    boolean isDone() {
        return left.isEmpty();
    }

    RestoreRecord withProgress(String text) {
        return new RestoreRecord(left, text, problem, replaces, kept, gaps);
    }

    RestoreRecord withProblem(String text) {
        return new RestoreRecord(left, progress, text, replaces, kept, gaps);
    }

    /** Says for health how far the restore is. */
    String describe() {
        return problem.isEmpty() ? progress : progress + ". An earlier attempt has stopped: " + problem;
    }

    RestoreRecord after(String bucket) {
        return new RestoreRecord(
                left.stream().filter(other -> !other.equals(bucket)).toList(), progress, "", replaces, kept, gaps);
    }
}
