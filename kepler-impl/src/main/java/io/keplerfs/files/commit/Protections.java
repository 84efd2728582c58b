package io.keplerfs.files.commit;

import com.google.common.collect.Sets;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.policy.Policy;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.text.KeyNames;
import io.keplerfs.text.S3Notes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Compares what protects the files of two buckets. It keeps those protections when two clusters merge: chance may decide which cluster survives, and the bucket of an
 * accidental cluster has default settings.
 */
final class Protections {
    private Protections() {}

    /** Names the protections that are wanted and not present. */
    static List<String> lacking(BucketSettings present, BucketSettings wanted) {
        List<String> lacking = new ArrayList<>();
        wanted.encryptionKey()
                .filter(key -> !present.encryptionKey().equals(Optional.of(key)))
                .ifPresent(key -> lacking.add("encryption under the key '" + KeyNames.shown(key) + "'"));
        if (wanted.versioning() == Versioning.ON && present.versioning() != Versioning.ON) {
            lacking.add("versioning");
        }
        if (wanted.holds() && !present.holds()) {
            lacking.add("holds");
        }
        Sets.difference(
                        BucketRules.of(wanted).protectiveNotes(),
                        BucketRules.of(present).protectiveNotes())
                .stream()
                .sorted()
                .forEach(note -> lacking.add("the protection of the note " + note));
        return lacking;
    }

    /** Returns the merged bucket with each protection that only the former one had. It never grants anything. */
    static BucketRecord added(BucketRecord former, BucketRecord merged) {
        BucketSettings settings = merged.settings();
        for (String note : lackingNotes(former.settings(), settings)) {
            String value = former.settings().notes().get(note);
            if (value != null) {
                settings = settings.withNote(note, value);
            }
        }
        return merged.with(settings)
                .withQuota(new Quota(
                        either(merged.quota().bytes(), former.quota().bytes()),
                        either(merged.quota().files(), former.quota().files())));
    }

    private static Set<String> lackingNotes(BucketSettings former, BucketSettings merged) {
        BucketRules rules = BucketRules.of(former);
        Set<String> lacking = new HashSet<>(rules.protectiveNotes());
        lacking.removeAll(BucketRules.of(merged).protectiveNotes());
        if (merged.notes().containsKey(S3Notes.POLICY) || mayGrant(rules)) {
            lacking.remove(S3Notes.POLICY);
        }
        // This note may also do nothing but refuse some kinds of encryption.
        if (!merged.notes().containsKey(S3Notes.ENCRYPTION)
                || (merged.encryptionKey().isEmpty() && former.encryptionKey().isPresent())) {
            lacking.add(S3Notes.ENCRYPTION);
        }
        return lacking;
    }

    /** A policy that does not parse must not hold up the merge. */
    private static boolean mayGrant(BucketRules rules) {
        try {
            return rules.policy(Policy.ANY_BUCKET).grants();
        } catch (RuntimeException unreadable) {
            return true;
        }
    }

    private static OptionalLong either(OptionalLong first, OptionalLong second) {
        return first.isPresent() ? first : second;
    }
}
