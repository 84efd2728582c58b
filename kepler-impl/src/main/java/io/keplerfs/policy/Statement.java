package io.keplerfs.policy;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * One rule of a policy.
 *
 * @param users ids of users, or {@link #EVERYBODY}
 * @param actions in lower case
 * @param resources without the start {@code arn:aws:s3:::}
 */
record Statement(
        boolean allows,
        Choice<String> users,
        Choice<Wildcard> actions,
        Choice<Wildcard> resources,
        List<Condition> conditions) {
    static final String EVERYBODY = "*";

    /** What an element such as Action names, or all else if the element is NotAction. */
    record Choice<T>(List<T> named, boolean negated) {
        boolean includes(Predicate<T> matches) {
            return negated != named.stream().anyMatch(matches);
        }
    }

    boolean appliesTo(Attempt attempt, Evaluation evaluation) {
        Optional<String> user = attempt.user();
        String action = attempt.action().toLowerCase(Locale.ROOT);
        return users.includes(id -> id.equals(EVERYBODY) || id.equals(user.orElse(EVERYBODY)))
                && actions.includes(pattern -> pattern.matches(action, evaluation))
                && resources.includes(pattern -> pattern.matches(attempt.resource(), evaluation))
                && conditions.stream().allMatch(condition -> holds(condition, attempt, evaluation));
    }

    /** A settled condition counts in favour of the caller. */
    private boolean holds(Condition condition, Attempt attempt, Evaluation evaluation) {
        return attempt.facts().isSettled(condition.key()) ? allows : condition.holds(attempt, evaluation);
    }

    boolean isPublic() {
        return allows
                && users.named().contains(EVERYBODY)
                && conditions.stream().noneMatch(Condition::limitsCallers);
    }
}
