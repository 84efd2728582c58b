package io.keplerfs.base.rules;

import com.google.gson.JsonParseException;
import io.keplerfs.BucketSettings;
import io.keplerfs.CopyAccess;
import io.keplerfs.Notes;
import io.keplerfs.base.policy.MalformedPolicyException;
import io.keplerfs.base.policy.Policy;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.S3Notes;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Says which grants a copy keeps. {@link CopyAccess} describes the rule. */
public enum CopyGrants implements UnaryOperator<Notes> {
    ALL,
    OF_USERS,
    NONE;

    /** Returns the notes for the copy of a file with these notes. */
    @Override
    public Notes apply(Notes original) {
        return switch (this) {
            case ALL -> original;
            case OF_USERS -> CopyAccess.withoutNewGrants(original, Optional.empty());
            case NONE -> CopyAccess.UNKNOWN_SOURCE.notesOf(original);
        };
    }

    /** @param hasSameKey whether the copy has the key of its original */
    public static CopyGrants between(
            String sourceName, BucketSettings source, String targetName, BucketSettings target, boolean hasSameKey) {
        boolean isSameBucket = sourceName.equals(targetName)
                && Stream.of(S3Notes.POLICY, S3Notes.OWNERSHIP, S3Notes.BLOCK)
                        .allMatch(note -> Objects.equals(
                                source.notes().get(note), target.notes().get(note)));
        return noneInDoubt(() -> {
            if (isSameBucket) {
                return hasSameKey || !BucketRules.of(source).policy(sourceName).deniesByKey(sourceName) ? ALL : NONE;
            }
            CopyGrants counting = countingIn(sourceName, BucketRules.of(source));
            return counting != NONE && BucketRules.of(target).block().blocksAcls() ? OF_USERS : counting;
        });
    }

    /** See {@link CopyAccess#guarded}. */
    public static BucketSettings guarded(BucketSettings source, BucketSettings target) {
        CopyGrants counting = noneInDoubt(() -> countingIn(Policy.ANY_BUCKET, BucketRules.of(source)));
        if (counting == ALL) {
            return target;
        }
        BucketSettings closed = target.withNote(
                S3Notes.OWNERSHIP, ObjectOwnership.BUCKET_OWNER_ENFORCED.toXml().toString());
        BucketRules rules = BucketRules.of(target);
        try {
            if (!rules.ownership().aclsCount()
                    || (counting == OF_USERS && rules.block().ignoresAcls())) {
                return target;
            }
            return counting == NONE
                    ? closed
                    : target.withNote(
                            S3Notes.BLOCK, rules.block().ignoringAcls().toXml().toString());
        } catch (MalformedXmlException unknown) {
            return closed;
        }
    }

    /** The settings without the ACL of the bucket, and with only the denials of its policy. */
    public static BucketSettings withoutGrants(String bucket, BucketSettings settings) {
        BucketSettings closed = settings.withoutNote(S3Notes.ACL);
        try {
            if (!BucketRules.of(settings).policy(bucket).grants()) {
                return closed;
            }
        } catch (MalformedPolicyException | JsonParseException grantsNothing) {
            return closed;
        }
        return Policy.denialsOf(settings.notes().getOrDefault(S3Notes.POLICY, ""))
                .map(denials -> closed.withNote(S3Notes.POLICY, denials))
                .orElse(closed.withoutNote(S3Notes.POLICY));
    }

    /** The grants that are certain to have their effect in a bucket. */
    private static CopyGrants countingIn(String bucket, BucketRules rules) {
        if (!rules.ownership().aclsCount() || rules.policy(bucket).denies()) {
            return NONE;
        }
        return rules.block().ignoresAcls() ? OF_USERS : ALL;
    }

    private static CopyGrants noneInDoubt(Supplier<CopyGrants> decision) {
        try {
            return decision.get();
        } catch (MalformedXmlException | MalformedPolicyException | JsonParseException unknown) {
            return NONE;
        }
    }
}
