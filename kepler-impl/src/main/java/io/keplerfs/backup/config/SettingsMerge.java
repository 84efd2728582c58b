package io.keplerfs.backup.config;

import com.google.gson.JsonParseException;
import io.keplerfs.BucketSettings;
import io.keplerfs.LostHistory;
import io.keplerfs.admin.ConfigBackup.Action;
import io.keplerfs.admin.ConfigBackup.Difference;
import io.keplerfs.base.policy.MalformedPolicyException;
import io.keplerfs.base.policy.Policy;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.S3Notes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides which saved settings an existing bucket gets. The bucket may have the later decision, so no value is replaced. It has no I/O.
 *
 * @param isUnused whether the bucket has no files, and was neither restored nor set up before
 */
public record SettingsMerge(String bucket, BucketSettings saved, boolean isUnused) {

    /** The settings of S3 that never open or expire a file. */
    private static final Set<String> HARMLESS =
            Set.of(S3Notes.ENCRYPTION, S3Notes.BLOCK, S3Notes.LOCK, RestorePlan.REGION, "s3.tagging");

    /** The settings with the protections of another record of the bucket, and without the grants which that record lacks. */
    public static BucketSettings tightened(String bucket, BucketSettings settings, BucketSettings other) {
        BucketSettings guarded =
                CopyGrants.withDenialsOf(bucket, other, bucket, CopyGrants.withProtectionsOf(bucket, settings, other));
        BucketSettings closed =
                new SettingsMerge(bucket, other, false).into(CopyGrants.withoutLaterGrants(bucket, guarded, other));
        // A rule that only blocks SSE-C has the same note.
        return closed.encryptionKey().isEmpty() && other.encryptionKey().isPresent()
                ? closed.withNote(S3Notes.ENCRYPTION, other.notes().getOrDefault(S3Notes.ENCRYPTION, ""))
                : closed;
    }

    /** A rule that was removed or lengthened must not delete the restored files. */
    static BucketSettings withoutEndedRules(BucketSettings settings, BucketSettings later) {
        BucketSettings kept = later.expiry().containsAll(settings.expiry())
                ? settings
                : settings.withExpiryRules(settings.expiry().stream()
                        .filter(later.expiry()::contains)
                        .toList());
        return Objects.equals(kept.notes().get(S3Notes.LIFECYCLE), later.notes().get(S3Notes.LIFECYCLE))
                ? kept
                : kept.withoutNote(S3Notes.LIFECYCLE);
    }

    BucketSettings into(BucketSettings present) {
        boolean isOff = present.versioning() == BucketSettings.Versioning.OFF;
        boolean isBlank = isUnused
                && isOff
                && RestorePlan.portable(present).notes().keySet().stream().allMatch(RestorePlan::isOfCreation);
        Map<String, String> notes = new HashMap<>(present.notes());
        saved.notes().forEach((name, value) -> {
            if (isBlank || isHarmless(name)) {
                notes.putIfAbsent(name, value);
            } else if (name.equals(S3Notes.POLICY)) {
                Policy.denialsOf(value).ifPresent(denials -> notes.putIfAbsent(name, denials));
            }
        });
        return new BucketSettings(
                isOff || saved.versioning() == BucketSettings.Versioning.ON ? saved.versioning() : present.versioning(),
                present.holds() || saved.holds(),
                notes);
    }

    private boolean isHarmless(String note) {
        try {
            return switch (note) {
                case S3Notes.POLICY -> !BucketRules.of(saved).policy(bucket).grants();
                case S3Notes.OWNERSHIP -> !BucketRules.of(saved).ownership().aclsCount();
                default -> HARMLESS.contains(note) || !(S3Notes.isOfS3(note) || ExpiryNote.hasRules(note));
            };
        } catch (MalformedXmlException | MalformedPolicyException | JsonParseException unknownEffect) {
            return false;
        }
    }

    /** A setting that stays out is shown with its value, because the operator cannot read that in the file. */
    List<Difference> differences(BucketSettings present, BucketSettings result, String whyLeftOut) {
        Map<String, String> before = byName(present);
        Map<String, String> after = byName(result);
        List<Difference> differences = new ArrayList<>();
        byName(saved).forEach((name, value) -> {
            String subject = name + " of " + bucket;
            String next = after.get(name);
            if (next != null && !next.equals(before.get(name))) {
                differences.add(new Difference(Action.ADD, subject, next));
            }
            if (!value.equals(next)) {
                String why = before.containsKey(name) ? "the bucket has another value" : whyLeftOut;
                differences.add(new Difference(Action.KEEP, subject, why + ". The file has: " + value));
            }
        });
        return differences;
    }

    /** The settings that are not at their default, by their names for people. */
    static Map<String, String> byName(BucketSettings settings) {
        Map<String, String> named = new TreeMap<>();
        settings.withoutNote(LostHistory.NOTE)
                .notes()
                .forEach((note, value) -> named.put(RestorePlan.nameOf(note), value));
        if (settings.versioning() != BucketSettings.Versioning.OFF) {
            named.put("versioning", settings.versioning().name().toLowerCase(Locale.ROOT));
        }
        if (settings.holds()) {
            named.put("holds", "on");
        }
        return named;
    }
}
