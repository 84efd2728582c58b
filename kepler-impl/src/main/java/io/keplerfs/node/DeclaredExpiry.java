package io.keplerfs.node;

import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.text.ExpiryNote;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The expiry rules that the properties of one application declare for one bucket. A note of the bucket lists the rules that this
 * application has set, so that a later start can tell them from those of operators, of code and of other applications.
 *
 * @param application its name, or empty
 */
@NullMarked
record DeclaredExpiry(String application, List<ExpiryRule> rules) {
    /**
     * Sets the declared rules, and removes those that the application has declared before. The note of another application keeps no rule,
     * because that may be this one under an earlier name.
     */
    BucketSettings applyTo(BucketSettings settings) {
        BucketSettings changed = settings;
        for (ExpiryRule former : setIn(settings)) {
            if (!rules.contains(former)) {
                changed = changed.withoutExpiry(former.prefix(), former.kind());
            }
        }
        for (ExpiryRule rule : rules) {
            changed = changed.withExpiry(rule);
        }
        return rules.isEmpty()
                ? changed.withoutNote(note())
                : changed.withNote(
                        note(),
                        ExpiryNote.in(
                                BucketSettings.DEFAULTS.withExpiryRules(rules).notes()));
    }

    /** The rules of the application that remove something earlier than the declared ones do. */
    List<ExpiryRule> stricterIn(BucketSettings settings) {
        return setIn(settings).stream()
                .filter(set -> rules.stream()
                        .noneMatch(rule -> isSameTarget(rule, set) && rule.age().compareTo(set.age()) <= 0))
                .toList();
    }

    /** Ends these rules again if an instance with the old properties has brought them back. It makes nothing expire earlier. */
    BucketSettings endAgain(List<ExpiryRule> ended, BucketSettings settings) {
        List<ExpiryRule> set = setIn(settings);
        if (ended.stream().noneMatch(set::contains)) {
            return settings;
        }
        List<ExpiryRule> next = set.stream()
                .flatMap(one -> ended.contains(one)
                        ? rules.stream().filter(rule -> isSameTarget(rule, one))
                        : List.of(one).stream())
                .toList();
        return new DeclaredExpiry(application, next).applyTo(settings);
    }

    /** A rule that somebody has changed since is no longer the application's. Its note has the format of the note with all rules. */
    private List<ExpiryRule> setIn(BucketSettings settings) {
        return BucketSettings.DEFAULTS
                .withNote(ExpiryNote.RULES, settings.notes().getOrDefault(note(), ""))
                .expiry()
                .stream()
                .filter(settings.expiry()::contains)
                .toList();
    }

    private String note() {
        return ExpiryNote.OF_APPLICATION + application;
    }

    private static boolean isSameTarget(ExpiryRule one, ExpiryRule other) {
        return one.prefix().equals(other.prefix()) && one.kind() == other.kind();
    }
}
