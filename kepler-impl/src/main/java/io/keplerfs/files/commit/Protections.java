package io.keplerfs.files.commit;

import com.google.gson.JsonParseException;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.policy.MalformedPolicyException;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.text.KeyNames;
import io.keplerfs.text.MalformedXmlException;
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
        BucketRules.of(present).weakerThan(BucketRules.of(wanted)).stream()
                .sorted()
                .forEach(note -> lacking.add("the protection of the note " + note));
        return lacking;
    }

    /** Returns the merged bucket with each protection that only the former one had. It never grants anything. */
    static BucketRecord added(BucketRecord former, BucketRecord merged) {
        BucketSettings settings = merged.settings();
        for (String note : lackingNotes(former.settings(), settings)) {
            Optional<String> value = stricter(note, former.settings(), merged.settings());
            if (value.isPresent()) {
                settings = settings.withNote(note, value.get());
            }
        }
        return merged.with(settings)
                .withQuota(new Quota(
                        either(merged.quota().bytes(), former.quota().bytes()),
                        either(merged.quota().files(), former.quota().files())));
    }

    private static Set<String> lackingNotes(BucketSettings former, BucketSettings merged) {
        Set<String> lacking = new HashSet<>(BucketRules.of(merged).weakerThan(BucketRules.of(former)));
        // This note may also do nothing but refuse some kinds of encryption.
        if (!merged.notes().containsKey(S3Notes.ENCRYPTION)
                || (merged.encryptionKey().isEmpty() && former.encryptionKey().isPresent())) {
            lacking.add(S3Notes.ENCRYPTION);
        }
        return lacking;
    }

    /** The value that a lacking note gets. Empty if it stays as it is, because a note that does not parse must not hold up the merge. */
    private static Optional<String> stricter(String note, BucketSettings former, BucketSettings merged) {
        BucketRules theirs = BucketRules.of(former);
        BucketRules ours = BucketRules.of(merged);
        try {
            if (note.equals(S3Notes.POLICY)) {
                return ours.policyWithDenialsOf(theirs);
            } else if (!theirs.weakerThan(ours).contains(note)) {
                return Optional.ofNullable(former.notes().get(note));
            }
            // A mix of two retentions could lock files for longer than either side has wanted.
            return note.equals(S3Notes.BLOCK)
                    ? Optional.of(ours.block().union(theirs.block()).toXml().toString())
                    : Optional.empty();
        } catch (MalformedXmlException | MalformedPolicyException | JsonParseException unreadable) {
            return Optional.empty();
        }
    }

    private static OptionalLong either(OptionalLong first, OptionalLong second) {
        return first.isPresent() ? first : second;
    }
}
