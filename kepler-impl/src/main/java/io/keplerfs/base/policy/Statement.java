package io.keplerfs.base.policy;

import java.util.List;
import java.util.Locale;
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

    /** Whether the statement is about this action of the user of the evaluation. */
    boolean names(String action, Evaluation evaluation) {
        String user = evaluation.user().orElse(EVERYBODY);
        String lower = action.toLowerCase(Locale.ROOT);
        return users.includes(id -> id.equals(EVERYBODY) || id.equals(user))
                && actions.includes(pattern -> pattern.matches(lower, evaluation));
    }

    boolean appliesTo(AccessRequest request, Evaluation evaluation) {
        return names(request.action(), evaluation)
                && resources.includes(pattern -> pattern.matches(request.resource(), evaluation))
                && conditions.stream().allMatch(condition -> holds(condition, request, evaluation));
    }

    /** Whether the statement can apply to the request, for any resource that begins with that of the request. */
    boolean mayApplyBelow(AccessRequest request, Evaluation evaluation) {
        String start = request.resource();
        return names(request.action(), evaluation)
                && resources.includes(pattern -> resources.negated()
                        ? pattern.matchesAllThatStartWith(start, evaluation)
                        : pattern.canStartWith(start, evaluation))
                && conditions.stream().allMatch(condition -> holds(condition, request, evaluation));
    }

    /** A settled condition counts in favour of the caller, and an unknown one against it. */
    private boolean holds(Condition condition, AccessRequest request, Evaluation evaluation) {
        if (request.facts().isUnknown(condition.key())) {
            return !allows;
        }
        return request.facts().isSettled(condition.key()) ? allows : condition.holds(request, evaluation);
    }

    boolean isPublic() {
        return allows
                && users.named().contains(EVERYBODY)
                && conditions.stream().noneMatch(Condition::limitsCallers);
    }
}
