package io.keplerfs.backup.recovery;

import com.google.gson.JsonParseException;
import io.keplerfs.BucketSettings;
import io.keplerfs.LostHistory;
import io.keplerfs.Notes;
import io.keplerfs.base.policy.AccessRequest;
import io.keplerfs.base.policy.ConditionKey;
import io.keplerfs.base.policy.MalformedPolicyException;
import io.keplerfs.base.policy.Policy;
import io.keplerfs.base.policy.StepBudget;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.base.rules.CopyGrants;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.S3Notes;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Says what is at stake where the settings of a bucket differ from those of its backup. It has no I/O.
 *
 * @param original the name of the bucket that the backup was made from
 */
public record SettingsRisk(String original, BucketSettings backup, String name, BucketSettings bucket) {
    /** Each condition of a policy counts in favour of the reader. */
    private static final AccessRequest.Facts ANY_REQUEST = new AccessRequest.Facts() {
        @Override
        public List<String> values(ConditionKey key) {
            return List.of();
        }

        @Override
        public boolean isSettled(ConditionKey key) {
            return true;
        }
    };

    /** The names of the protections that only the backup has. */
    public Set<String> stricter() {
        return RestorePlan.stricter(CopyGrants.withNarrowerPolicy(name, backup, bucket), bucket);
    }

    /** The names of all settings whose only record an adoption would erase, as far as a restore can give them to this bucket. */
    public Set<String> erased() {
        Set<String> erased = new TreeSet<>(stricter());
        backup.notes().forEach((note, value) -> {
            boolean counts = switch (note) {
                case S3Notes.OWNER,
                        RestorePlan.REGION,
                        S3Notes.ENCRYPTION,
                        RestorePlan.RESTORED_FROM,
                        LostHistory.NOTE -> false;
                case S3Notes.POLICY, S3Notes.ACL -> original.equals(name);
                case ExpiryNote.RULES -> !bucket.expiry().containsAll(backup.expiry());
                default -> !note.startsWith(ExpiryNote.OF_APPLICATION);
            };
            if (counts && !value.equals(bucket.notes().get(note))) {
                erased.add(RestorePlan.nameOf(note));
            }
        });
        return erased;
    }

    /** Whether the policy or the ACL of the backup grants something that those of the bucket do not. */
    public boolean hasRevokedGrants() {
        return !CopyGrants.withoutLaterGrants(name, backup, bucket)
                .equals(CopyGrants.withoutLaterGrants(name, backup, backup));
    }

    /**
     * Whether the policy of the bucket lets anybody read a file that was private under the settings of the backup.
     *
     * @param predatesPolicy whether the file was deleted before the policy of the backup applied to it
     */
    public boolean publishes(String key, Notes file, boolean predatesPolicy) {
        if (!isPublic(name, bucket, key) || (!predatesPolicy && isPublic(original, backup, key))) {
            return false;
        }
        Set<String> grants = S3Notes.grantsIn(CopyGrants.between(original, backup, "", BucketSettings.DEFAULTS, true)
                .apply(file)
                .pairs());
        return !grants.contains("READ:*all") && !grants.contains("FULL_CONTROL:*all");
    }

    /** Whether the policy in these settings lets anybody read the file. */
    public static boolean isPublic(String name, BucketSettings settings, String key) {
        BucketRules rules = BucketRules.of(settings);
        AccessRequest read = new AccessRequest(Optional.empty(), "s3:GetObject", name + "/" + key, ANY_REQUEST);
        try {
            Policy policy = rules.policy(name);
            return policy.isPublic()
                    && !rules.block().restrictsPolicy()
                    && policy.judge(read, new StepBudget()) == Policy.Verdict.ALLOW;
        } catch (MalformedXmlException | MalformedPolicyException | JsonParseException grantsNothing) {
            return false;
        }
    }
}
