package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.text.ExpiryNote;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The expiry rules that the properties of one application declare for one bucket. A note of the bucket lists the rules that this
 * application has set, so that a later start can tell them from those of operators, of code and of other applications.
 *
 * <p>The restart of an old instance cannot be told from a rollback, and an expiry cannot be undone. So a second note lists the
 * <em>former</em> rules of the application, and a start sets none of them again if that would expire anything earlier. The price is
 * that a deliberate return to such a rule needs a command or another age.
 *
 * @param application its name, or empty
 */
@NullMarked
record DeclaredExpiry(String application, List<ExpiryRule> rules) {
    /** Each former rule takes 17 bytes of the notes. The oldest are forgotten. */
    private static final int MOST_FORMER = 1000;

    /** What a start does. In the place of a withheld rule, the application keeps its milder one. */
    BucketSettings applyTo(BucketSettings settings) {
        List<ExpiryRule> withheld = withheldIn(settings);
        List<ExpiryRule> own = setIn(settings);
        List<ExpiryRule> next = rules.stream()
                .flatMap(rule -> withheld.contains(rule)
                        ? own.stream().filter(milder -> isSameTarget(milder, rule))
                        : Stream.of(rule))
                .toList();
        return set(next, rememberFormer(next, settings));
    }

    /** The declared rules that no start sets, because the application has given them up before. */
    List<ExpiryRule> withheldIn(BucketSettings settings) {
        Set<String> former = formerIn(settings);
        return rules.stream()
                .filter(rule -> former.contains(hashOf(rule)) && !isCovered(rule, settings.expiry()))
                .toList();
    }

    /** A rule that a stricter one replaces counts too, because a later start may remove that one. */
    private BucketSettings rememberFormer(List<ExpiryRule> next, BucketSettings settings) {
        Set<String> former = formerIn(settings);
        notedIn(settings).forEach(rule -> former.add(hashOf(rule)));
        next.forEach(rule -> former.remove(hashOf(rule)));
        List<String> newest =
                former.stream().skip(Math.max(0, former.size() - MOST_FORMER)).toList();
        return newest.isEmpty()
                ? settings.withoutNote(noteOfFormer())
                : settings.withNote(noteOfFormer(), String.join(" ", newest));
    }

    /** The note of another application keeps no rule, because that may be this one under an earlier name. */
    private BucketSettings set(List<ExpiryRule> next, BucketSettings settings) {
        BucketSettings changed = settings;
        for (ExpiryRule former : setIn(settings)) {
            if (!next.contains(former)) {
                changed = changed.withoutExpiry(former.prefix(), former.kind());
            }
        }
        for (ExpiryRule rule : next) {
            changed = changed.withExpiry(rule);
        }
        // A withheld rule is noted too, unless a milder one stands for it.
        List<ExpiryRule> noted = rules.stream()
                .map(rule -> next.stream()
                        .filter(kept -> isSameTarget(kept, rule))
                        .findFirst()
                        .orElse(rule))
                .toList();
        return noted.isEmpty() ? changed.withoutNote(note()) : changed.withNote(note(), textOf(noted));
    }

    /** The rules of the application that remove something earlier than the declared ones do. */
    List<ExpiryRule> stricterIn(BucketSettings settings) {
        return setIn(settings).stream().filter(set -> !isCovered(set, rules)).toList();
    }

    /**
     * A rule that somebody has changed since is no longer the application's. A former rule that somebody has set again is, if the last
     * start has declared a rule for its files. Otherwise it has passed to an operator, to code or to another application.
     */
    private List<ExpiryRule> setIn(BucketSettings settings) {
        List<ExpiryRule> noted = notedIn(settings);
        Set<String> former = formerIn(settings);
        return settings.expiry().stream()
                .filter(rule -> noted.contains(rule)
                        || (former.contains(hashOf(rule)) && noted.stream().anyMatch(own -> isSameTarget(own, rule))))
                .toList();
    }

    /** The rules that the last start of the application has set or withheld. */
    List<ExpiryRule> notedIn(BucketSettings settings) {
        return rulesIn(settings.notes().getOrDefault(note(), ""));
    }

    private Set<String> formerIn(BucketSettings settings) {
        String hashes = settings.notes().getOrDefault(noteOfFormer(), "");
        return new LinkedHashSet<>(Splitter.on(' ').omitEmptyStrings().splitToList(hashes));
    }

    private String note() {
        return ExpiryNote.OF_APPLICATION + application;
    }

    /** It has the hashes of the former rules with spaces between them, the oldest first. */
    private String noteOfFormer() {
        return note() + "/former";
    }

    private static String hashOf(ExpiryRule rule) {
        return Hashing.sha256()
                .hashString(textOf(List.of(rule)), UTF_8)
                .toString()
                .substring(0, 16);
    }

    /** The notes of an application have the format of the note with all rules. */
    private static List<ExpiryRule> rulesIn(String text) {
        return BucketSettings.DEFAULTS.withNote(ExpiryNote.RULES, text).expiry();
    }

    private static String textOf(List<ExpiryRule> rules) {
        return ExpiryNote.in(BucketSettings.DEFAULTS.withExpiryRules(rules).notes());
    }

    /** Whether one of the others removes the same things at least as early. */
    private static boolean isCovered(ExpiryRule rule, List<ExpiryRule> others) {
        return others.stream()
                .anyMatch(other -> isSameTarget(other, rule) && other.age().compareTo(rule.age()) <= 0);
    }

    private static boolean isSameTarget(ExpiryRule one, ExpiryRule other) {
        return one.prefix().equals(other.prefix()) && one.kind() == other.kind();
    }
}
