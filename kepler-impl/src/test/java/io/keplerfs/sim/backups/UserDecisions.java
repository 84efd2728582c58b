package io.keplerfs.sim.backups;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.rules.PublicAccessBlock;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Makes and remembers the decisions of the users of a bucket, and judges law 11 against them. A subject is a file or a setting, by the
 * name that commands print.
 *
 * <p>The age of a backup excuses only decisions at another site. A printed line excuses only the value that its subject had then.
 */
final class UserDecisions {
    static final List<String> FILES = List.of("one.txt", "two.txt", "d/three.txt");
    static final List<String> NOTES = List.of(S3Notes.POLICY, S3Notes.BLOCK, "s3.cors", "team");
    private static final String PUBLIC = "READ:*all";

    /** @param value empty for a delete */
    private record Decision(String value, Instant time) {}

    private final MirroredBucket scene;
    private final Map<String, Decision> last = new TreeMap<>();
    private final SetMultimap<String, String> excused = HashMultimap.create();

    /** The subjects that were decided at the site which is being recovered. */
    private final Set<String> local = new TreeSet<>();

    UserDecisions(MirroredBucket scene) {
        this.scene = scene;
    }

    /** Writes or deletes a file, or changes its ACL. */
    void changeFile(KeplerCluster site, String key, boolean isLocal) throws IOException {
        if (!isLocal && local.contains(key)) {
            return;
        }
        Bucket bucket = site.bucket(scene.name);
        String before = valueOf(bucket, key);
        int choice = before.isEmpty() ? 0 : scene.random.nextInt(3);
        if (choice == 0) {
            Notes notes = scene.random.nextBoolean() ? Notes.NONE.with(S3Notes.ACL, PUBLIC) : Notes.NONE;
            String text = Integer.toString(scene.random.nextInt());
            bucket.put(
                    key,
                    text.getBytes(UTF_8),
                    PutOptions.defaults().withMetadata("text", text).withNotes(notes));
        } else if (choice == 1 && before.equals(Objects.requireNonNull(last.get(key)).value)) {
            bucket.annotate(
                    key,
                    Optional.empty(),
                    notes -> before.endsWith(PUBLIC) ? notes.without(S3Notes.ACL) : notes.with(S3Notes.ACL, PUBLIC));
        } else {
            bucket.delete(key);
        }
        record(key, valueOf(bucket, key), isLocal);
    }

    /** Adds or removes a setting. */
    void changeSetting(KeplerCluster site, String note, boolean isLocal) throws IOException {
        if (!isLocal && local.contains(RestorePlan.nameOf(note))) {
            return;
        }
        String value = switch (note) {
            case S3Notes.POLICY -> publicPolicy(scene.name);
            case S3Notes.BLOCK ->
                new PublicAccessBlock(false, false, true, true).toXml().toString();
            default -> "<CORSConfiguration/>";
        };
        BucketInfo changed = site.changeBucket(
                scene.name, now -> now.notes().containsKey(note) ? now.withoutNote(note) : now.withNote(note, value));
        record(RestorePlan.nameOf(note), changed.settings().notes().getOrDefault(note, ""), isLocal);
    }

    static String publicPolicy(String bucket) {
        return "{\"Statement\":[{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::"
                + bucket + "/*\"}]}";
    }

    private void record(String subject, String value, boolean isLocal) {
        last.put(subject, new Decision(value, scene.clusters.wall()));
        excused.removeAll(subject);
        if (isLocal) {
            local.add(subject);
        }
    }

    /** From now on, the other site is being recovered. */
    void swapSites() {
        local.clear();
    }

    /** The value of each subject that the bucket has. */
    Map<String, String> observe(KeplerCluster site) throws IOException {
        Map<String, String> values = new TreeMap<>();
        Optional<BucketInfo> found = new RestoreDestination(site, scene.name).find();
        if (found.isPresent()) {
            found.get().settings().notes().forEach((note, value) -> values.put(RestorePlan.nameOf(note), value));
            for (String key : FILES) {
                values.put(key, valueOf(site.bucket(scene.name), key));
            }
        }
        return values;
    }

    /** The metadata repeats the content, whose bytes law 1 checks. */
    private static String valueOf(Bucket bucket, String key) throws IOException {
        return bucket.find(key)
                .map(file ->
                        file.metadata().get("text") + " " + file.notes().pairs().getOrDefault(S3Notes.ACL, ""))
                .orElse("");
    }

    void excuse(Map<String, String> values, Predicate<String> subjects) {
        last.keySet().stream()
                .filter(subjects)
                .forEach(subject -> excused.put(subject, values.getOrDefault(subject, "")));
    }

    boolean isNewerElsewhere(String subject, Instant age) {
        return !local.contains(subject)
                && Objects.requireNonNull(last.get(subject)).time.isAfter(age);
    }

    /** @param isWhole whether the command has claimed to recover the whole bucket */
    void judge(Map<String, String> values, boolean isWhole, CharSequence transcript) {
        last.forEach((subject, decided) -> {
            String value = values.getOrDefault(subject, "");
            scene.require(
                    11,
                    value.equals(decided.value)
                            || excused.containsEntry(subject, value)
                            || !(isWhole || local.contains(subject)),
                    subject + " is '" + value + "' in spite of " + decided + transcript);
        });
    }
}
