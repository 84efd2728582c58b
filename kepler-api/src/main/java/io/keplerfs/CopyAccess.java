package io.keplerfs;

import io.keplerfs.text.S3Notes;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the copy of a file from being more public than its original. Immutable.
 *
 * <p>The S3 endpoint keeps the owner and the ACL of a file in its {@link Notes}, and the settings of its bucket may take their effect
 * away. In another bucket they would count again. So a copy gets only the grants that count for the original:
 *
 * <ul>
 *   <li>none and no owner, if the source has the ownership {@code BucketOwnerEnforced}
 *   <li>none and no owner, if the policy of the source has a {@code Deny} that may not cover the copy
 *   <li>none and no owner, if a document that decides this does not parse
 *   <li>no public ones, if the source ignores them, or if the target is another bucket that blocks them
 * </ul>
 *
 * <p>{@link Bucket#join} applies this rule. Whoever copies notes in another way calls {@link #notesOf}. The policy and the owner of the
 * target bucket count for a copy as they do for any other file.
 *
 * <p>Internal: it is public only for the other parts of KeplerFS, and is not for applications.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public final class CopyAccess {
    /** For a source whose settings are unknown. No grant can be trusted then. */
    public static final CopyAccess UNKNOWN_SOURCE =
            new CopyAccess(CopyAccess::withoutGrants, CopyAccess::withoutGrants);

    private final UnaryOperator<Notes> underSameKey;
    private final UnaryOperator<Notes> underOtherKey;

    private CopyAccess(UnaryOperator<Notes> underSameKey, UnaryOperator<Notes> underOtherKey) {
        this.underSameKey = underSameKey;
        this.underOtherKey = underOtherKey;
    }

    /** The rule for copies from one bucket to another, or within one. Both need all their notes, as {@link KeplerCluster#bucketInfo} gives them. */
    public static CopyAccess between(BucketInfo source, BucketInfo target) {
        return between(source.name(), source.settings(), target.name(), target.settings());
    }

    /** As {@link #between(BucketInfo, BucketInfo)}, also for a bucket of another cluster or in a backup. */
    public static CopyAccess between(
            String sourceName, BucketSettings source, String targetName, BucketSettings target) {
        KeplerProvider provider = KeplerProvider.find();
        return new CopyAccess(
                provider.notesOfCopies(sourceName, source, targetName, target, true),
                provider.notesOfCopies(sourceName, source, targetName, target, false));
    }

    /** Whether the notes have an owner or an ACL. Other notes are the same under every rule, so they need no look at the buckets. */
    public static boolean hasGrants(Notes notes) {
        return notes.pairs().containsKey(S3Notes.ACL) || notes.pairs().containsKey(S3Notes.OWNER);
    }

    /** Whether any rule gives a copy of the original this owner and this ACL. For a caller that does not know the buckets. */
    public static boolean canResultIn(Notes original, Notes copy) {
        return Stream.of(original, withoutPublicGrants(original), withoutGrants(original))
                .map(Notes::pairs)
                .anyMatch(pairs -> Objects.equals(
                                pairs.get(S3Notes.ACL), copy.pairs().get(S3Notes.ACL))
                        && Objects.equals(pairs.get(S3Notes.OWNER), copy.pairs().get(S3Notes.OWNER)));
    }

    /** The notes for a copy that has the key of its original. */
    public Notes notesOf(Notes original) {
        return underSameKey.apply(original);
    }

    /** The notes for a copy with this key. */
    public Notes notesOf(FileInfo original, String key) {
        return (original.key().equals(key) ? underSameKey : underOtherKey).apply(original.notes());
    }

    /**
     * The notes for a restored file, without the grants that may have been revoked since. It keeps those that the replaced file has
     * too, and those of its own owner. If it replaces none, it keeps all but the public ones.
     */
    public static Notes withoutNewGrants(Notes restored, Optional<Notes> replaced) {
        if (replaced.isEmpty()) {
            return withoutPublicGrants(restored);
        }
        String ofOwner = ":" + restored.pairs().getOrDefault(S3Notes.OWNER, "");
        Set<String> present = S3Notes.grantsIn(replaced.get().pairs());
        Set<String> grants = S3Notes.grantsIn(restored.pairs());
        if (!grants.removeIf(grant -> !present.contains(grant) && !grant.endsWith(ofOwner))) {
            return restored;
        }
        return grants.isEmpty() ? restored.without(S3Notes.ACL) : restored.with(S3Notes.ACL, String.join(",", grants));
    }

    private static Notes withoutGrants(Notes notes) {
        return notes.without(S3Notes.ACL).without(S3Notes.OWNER);
    }

    private static Notes withoutPublicGrants(Notes notes) {
        return Optional.ofNullable(notes.pairs().get(S3Notes.ACL))
                .map(CopyAccess::withoutGroups)
                .map(acl -> acl.isEmpty() ? notes.without(S3Notes.ACL) : notes.with(S3Notes.ACL, acl))
                .orElse(notes);
    }

    /** An ACL is a list such as {@code READ:*all,FULL_CONTROL:ann}, in which only groups have a star. */
    private static String withoutGroups(String acl) {
        return Arrays.stream(acl.split(","))
                .filter(grant -> !grant.contains("*"))
                .collect(Collectors.joining(","));
    }

    /**
     * The settings for a bucket whose copies must keep all their notes, as those of a mirror do. They take the effect of each grant
     * away that does not count at the source. They never open what the target has closed.
     */
    public static BucketSettings guarded(BucketSettings source, BucketSettings target) {
        return KeplerProvider.find().guardedSettings(source, target);
    }
}
