package io.keplerfs.node;

import com.google.common.primitives.Longs;
import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.text.ExpiryNote;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The expiry rules that the properties of one application declare for one bucket. A note of the bucket lists the rules that this
 * application has set, so that a later start can tell them from those of operators, of code and of other applications.
 *
 * <p>The restart of an older deploy looks like a rollback, except that the newer deploy still runs. So once the application has ended a
 * rule, the bucket has a second note, and a rule that expires something earlier needs a <em>proposal</em> there. Each running instance
 * that lacks the rule erases the proposal. The rule is set only if its proposal has stayed for some time.
 *
 * @param application its name, or empty
 */
@NullMarked
record DeclaredExpiry(String application, List<ExpiryRule> rules) {
    /**
     * A start has not watched the proposal, so it takes only one that is much older than those that {@link ExpiryWatch} takes. Without
     * that, an application whose instances live briefly would never set a rule.
     */
    private static final Duration OLD_PROPOSAL = Duration.ofMinutes(10);

    /** What a start does. */
    BucketSettings start(Instant now, BucketSettings before) {
        BucketSettings settings = objectIn(applyTo(before));
        String proposal = proposalIn(settings).orElse("");
        Long millis = Longs.tryParse(proposal.replaceFirst(" .*", ""));
        if (millis == null || !proposedIn(settings).containsAll(rules)) {
            return propose(now, settings);
        }
        Instant proposedAt = Instant.ofEpochMilli(millis);
        if (proposedAt.isAfter(now.plus(OLD_PROPOSAL))) {
            return propose(now, settings); // A wrong clock has dated it.
        }
        return proposedAt.isBefore(now.minus(OLD_PROPOSAL)) ? advance(proposal, now, settings) : settings;
    }

    /** Sets the declared rules that need no proposal, and removes those that the application has declared before. */
    BucketSettings applyTo(BucketSettings settings) {
        if (proposalIn(settings).isEmpty()) {
            return set(rules, settings);
        }
        List<ExpiryRule> own = setIn(settings);
        return set(
                rules.stream()
                        .flatMap(rule -> isCovered(rule, settings.expiry())
                                ? Stream.of(rule)
                                : own.stream().filter(milder -> isSameTarget(milder, rule)))
                        .toList(),
                settings);
    }

    /** Empty if rules need no proposal in this bucket. The text is empty while there is none. */
    Optional<String> proposalIn(BucketSettings settings) {
        return Optional.ofNullable(settings.notes().get(noteOfProposal()));
    }

    /** Whether a declared rule waits for a proposal. One that an operator has changed or removed since the start does not. */
    boolean isWaitingIn(BucketSettings settings) {
        return proposalIn(settings).isPresent()
                && !rulesIn(settings.notes().getOrDefault(note(), "")).containsAll(rules);
    }

    /** Erases a proposal that goes beyond the declared rules, and ends such rules if they were set. It makes nothing expire earlier. */
    BucketSettings objectIn(BucketSettings settings) {
        List<ExpiryRule> stricter = stricterIn(settings);
        BucketSettings changed = stricter.isEmpty()
                ? settings
                : set(
                        setIn(settings).stream()
                                .flatMap(one -> stricter.contains(one)
                                        ? rules.stream().filter(rule -> isSameTarget(rule, one))
                                        : Stream.of(one))
                                .toList(),
                        settings);
        boolean agrees = proposedIn(changed).stream().allMatch(rule -> isCovered(rule, rules));
        return agrees ? changed : changed.withNote(noteOfProposal(), "");
    }

    /**
     * Takes the next step for the waiting rules. It sets them if they were proposed, and otherwise proposes them.
     *
     * @param lasting the text that the proposal has had for long enough. Nothing happens if that has changed
     * @param now dates a new proposal, which also tells it from an equal one that was erased
     */
    BucketSettings advance(String lasting, Instant now, BucketSettings settings) {
        if (!isWaitingIn(settings) || !proposalIn(settings).equals(Optional.of(lasting))) {
            return settings;
        }
        return proposedIn(settings).containsAll(rules)
                ? set(rules, settings).withNote(noteOfProposal(), "")
                : propose(now, settings);
    }

    private BucketSettings propose(Instant now, BucketSettings settings) {
        return isWaitingIn(settings)
                ? settings.withNote(noteOfProposal(), now.toEpochMilli() + " " + textOf(rules))
                : settings;
    }

    /** The note of another application keeps no rule, because that may be this one under an earlier name. */
    private BucketSettings set(List<ExpiryRule> next, BucketSettings settings) {
        BucketSettings changed = settings;
        for (ExpiryRule former : setIn(settings)) {
            if (!next.contains(former)) {
                changed = changed.withoutExpiry(former.prefix(), former.kind());
            }
            if (!isCovered(former, next) && proposalIn(changed).isEmpty()) {
                changed = changed.withNote(noteOfProposal(), "");
            }
        }
        for (ExpiryRule rule : next) {
            changed = changed.withExpiry(rule);
        }
        return next.isEmpty() ? changed.withoutNote(note()) : changed.withNote(note(), textOf(next));
    }

    /** The rules of the application that remove something earlier than the declared ones do. */
    List<ExpiryRule> stricterIn(BucketSettings settings) {
        return setIn(settings).stream().filter(set -> !isCovered(set, rules)).toList();
    }

    /** A rule that somebody has changed since is no longer the application's. */
    private List<ExpiryRule> setIn(BucketSettings settings) {
        return rulesIn(settings.notes().getOrDefault(note(), "")).stream()
                .filter(settings.expiry()::contains)
                .toList();
    }

    private List<ExpiryRule> proposedIn(BucketSettings settings) {
        String proposal = proposalIn(settings).orElse("");
        return rulesIn(proposal.substring(proposal.indexOf(' ') + 1));
    }

    private String note() {
        return ExpiryNote.OF_APPLICATION + application;
    }

    /** It has its date in milliseconds, a space and the rules. */
    private String noteOfProposal() {
        return note() + "/proposal";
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
