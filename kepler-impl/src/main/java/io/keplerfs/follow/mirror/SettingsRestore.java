package io.keplerfs.follow.mirror;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Compares the settings of a bucket with those of its backup, and applies them. Mirrors, webhooks and the cluster's own notes stay. */
final class SettingsRestore {
    private static final Map<String, String> NAMES = Map.ofEntries(
            Map.entry(S3Notes.POLICY, "policy"),
            Map.entry(S3Notes.ACL, "ACL"),
            Map.entry(S3Notes.OWNER, "owner"),
            Map.entry(S3Notes.OWNERSHIP, "ownership controls"),
            Map.entry(S3Notes.BLOCK, "access block"),
            Map.entry(S3Notes.ENCRYPTION, "encryption"),
            Map.entry(S3Notes.LIFECYCLE, "lifecycle"),
            Map.entry(ExpiryNote.RULES, "expiry"),
            Map.entry("s3.cors", "CORS"),
            Map.entry("s3.website", "website"),
            Map.entry("s3.tagging", "tags"),
            Map.entry(S3Notes.LOCK, "object lock"),
            Map.entry("s3.location", "region"));

    private SettingsRestore() {}

    /** Says for each setting that differs, by its name for people, how it does. */
    static Map<String, String> differences(BucketSettings backup, BucketSettings bucket) {
        Map<String, String> found = new TreeMap<>();
        if (backup.versioning() != bucket.versioning()) {
            found.put("versioning", between(word(backup.versioning()), word(bucket.versioning())));
        }
        if (backup.holds() != bucket.holds()) {
            found.put("holds", between(backup.holds() ? "on" : "off", bucket.holds() ? "on" : "off"));
        }
        Map<String, String> theirs = MirrorClaim.kept(backup).notes();
        Map<String, String> ours = MirrorClaim.kept(bucket).notes();
        for (String note : Sets.union(theirs.keySet(), ours.keySet())) {
            if (!Objects.equals(theirs.get(note), ours.get(note))) {
                found.put(
                        nameOf(note),
                        !ours.containsKey(note)
                                ? "only the backup has this setting"
                                : theirs.containsKey(note)
                                        ? "the backup has another value"
                                        : "only the bucket has this setting");
            }
        }
        return found;
    }

    static String nameOf(String note) {
        return NAMES.getOrDefault(note, "note " + note);
    }

    private static String word(Versioning versioning) {
        return versioning.name().toLowerCase(Locale.ROOT);
    }

    private static String between(String ofBackup, String ofBucket) {
        return ofBackup + " in the backup, and " + ofBucket + " in the bucket";
    }

    /** The bucket with the chosen notes as the backup has or lacks them. */
    static BucketSettings withNotes(BucketSettings backup, BucketSettings bucket, Predicate<String> chosen) {
        Map<String, String> notes = new HashMap<>(bucket.notes());
        notes.keySet().removeAll(Sets.filter(MirrorClaim.kept(bucket).notes().keySet(), chosen::test));
        notes.putAll(Maps.filterKeys(MirrorClaim.kept(backup).notes(), chosen::test));
        return new BucketSettings(bucket.versioning(), bucket.holds(), notes);
    }

    /** Holds cannot be turned off, and versioning can only be suspended. */
    static BucketSettings withVersioning(BucketSettings backup, BucketSettings bucket) {
        boolean holds = bucket.holds() || backup.holds();
        Versioning wanted = backup.versioning() == Versioning.OFF && bucket.versioning() != Versioning.OFF
                ? bucket.versioning()
                : backup.versioning();
        return new BucketSettings(holds ? Versioning.ON : wanted, holds, bucket.notes());
    }
}
