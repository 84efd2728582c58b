package io.keplerfs.base.policy;

import com.google.common.collect.Maps;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSyntaxException;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.base.wire.StrictJson;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The policy of a bucket. Immutable. */
public final class Policy {
    /** The policy of a bucket that has none. */
    public static final Policy NONE = new Policy(List.of());

    /** Stands for the name of the bucket where that is unknown. */
    public static final String ANY_BUCKET = "";

    /** The steps that one decision may take. */
    public static final int MAX_STEPS = Evaluation.MAX_STEPS;

    /** What a policy says about a request. */
    public enum Verdict {
        ALLOW,
        DENY,
        NO_OPINION,
        /** The request takes more than {@link #MAX_STEPS} to judge. */
        TOO_MUCH_WORK;

        /** A statement that was not reached might deny, so too much work refuses as well. */
        public boolean refuses() {
            return this == DENY || this == TOO_MUCH_WORK;
        }
    }

    private final List<Statement> statements;
    private final TrashDenials inherited;
    private final boolean isPublic;

    private Policy(List<Statement> statements) {
        this(statements, TrashDenials.NONE);
    }

    private Policy(List<Statement> statements, TrashDenials inherited) {
        this.statements = statements;
        this.inherited = inherited;
        this.isPublic = statements.stream().anyMatch(Statement::isPublic);
    }

    /**
     * Reads the policy of a bucket. It refuses every part that it cannot evaluate, because a skipped part could let in more callers
     * than the author wanted.
     *
     * @throws MalformedPolicyException with the reason
     */
    public static Policy parse(String bucket, String json) {
        try {
            return new Policy(PolicyJson.newStatements(bucket, StrictJson.parseQuoted(json)));
        } catch (JsonSyntaxException malformed) {
            throw new MalformedPolicyException("the policy is refused: " + malformed.getMessage(), malformed);
        }
    }

    /** Reads the policy that a bucket has. Some releases accept more than JSON, such as a line break inside a text. */
    public static Policy stored(String bucket, String json) {
        return new Policy(PolicyJson.statements(bucket, JsonTrees.parse(json)));
    }

    /** Returns this policy of a trash, which also denies what the policy of its bucket denies. */
    public Policy asTrashOf(String bucket, Policy ofBucket) {
        List<Statement> denials = ofBucket.statements.stream()
                .filter(statement -> !statement.allows())
                .toList();
        return new Policy(statements, new TrashDenials(bucket, denials));
    }

    /** Whether the policy has no opinion on anything. */
    public boolean isEmpty() {
        return statements.isEmpty() && inherited.statements().isEmpty();
    }

    /** Whether a statement allows anything to anybody. */
    public boolean grants() {
        return statements.stream().anyMatch(Statement::allows);
    }

    /** Whether a statement denies anything to anybody. */
    public boolean denies() {
        return !inherited.statements().isEmpty() || statements.stream().anyMatch(statement -> !statement.allows());
    }

    /** The number of its own statements that deny somebody the reading of files. */
    public long denialsOfReads() {
        Evaluation evaluation = new Evaluation(Optional.empty());
        return statements.stream()
                .filter(statement -> !statement.allows()
                        && statement.actions().includes(pattern -> pattern.matches("s3:getobject", evaluation)))
                .count();
    }

    /** Whether a statement may deny for one key what it does not deny for another. One that demands TLS for all keys does not. */
    public boolean deniesByKey(String bucket) {
        return statements.stream()
                .filter(statement -> !statement.allows())
                .flatMap(statement -> statement.resources().named().stream())
                .anyMatch(resource -> Stream.of("*", bucket, bucket + "/*").noneMatch(resource::isSpelled));
    }

    /** One statement that denies outweighs all that allow. */
    public Verdict judge(AccessRequest request, StepBudget budget) {
        Evaluation evaluation = new Evaluation(request.user());
        try {
            return judge(request, evaluation);
        } catch (Evaluation.TooMuchWorkException undecided) {
            return Verdict.TOO_MUCH_WORK;
        } finally {
            budget.spend(evaluation.steps());
        }
    }

    /** Whether a statement can deny the request for a resource that begins with that of the request. In doubt the answer is yes. */
    public boolean mayDenyBelow(AccessRequest request) {
        Evaluation evaluation = new Evaluation(request.user());
        try {
            return inherited.mayApplyBelow(request, evaluation)
                    || statements.stream()
                            .anyMatch(statement ->
                                    !statement.allows() && DraftDenials.mayApplyBelow(statement, request, evaluation));
        } catch (Evaluation.TooMuchWorkException undecided) {
            return true;
        }
    }

    /** Whether a statement allows this action to this user on any resource, under any condition. In doubt the answer is yes. */
    public boolean mayAllow(Optional<String> user, String action) {
        Evaluation evaluation = new Evaluation(user);
        try {
            return statements.stream().anyMatch(statement -> statement.allows() && statement.names(action, evaluation));
        } catch (Evaluation.TooMuchWorkException undecided) {
            return true;
        }
    }

    private Verdict judge(AccessRequest request, Evaluation evaluation) {
        if (inherited.applies(request, evaluation)) {
            return Verdict.DENY;
        }
        Verdict verdict = Verdict.NO_OPINION;
        for (Statement statement : statements) {
            if (!statement.allows() && DraftDenials.applies(statement, request, evaluation)) {
                return Verdict.DENY;
            } else if (statement.allows() && statement.appliesTo(request, evaluation)) {
                verdict = Verdict.ALLOW;
            }
        }
        return verdict;
    }

    /** Whether a statement allows something to everybody, without limiting them to fixed addresses or users. */
    public boolean isPublic() {
        return isPublic;
    }

    /** The policy with each statement of the other one that denies. It is the same text if it has them all. Both must parse. */
    public static String withDenialsOf(String policy, String other) {
        JsonObject json = JsonTrees.parse(policy).getAsJsonObject();
        List<JsonObject> own = PolicyJson.statementsIn(json);
        List<Map<String, JsonElement>> rules =
                own.stream().map(Policy::withoutName).toList();
        JsonArray all = new JsonArray();
        own.forEach(all::add);
        PolicyJson.statementsIn(JsonTrees.parse(other).getAsJsonObject()).stream()
                .filter(statement -> isDenial(statement) && !rules.contains(withoutName(statement)))
                .forEach(all::add);
        json.add("Statement", all);
        return all.size() == own.size() ? policy : json.toString();
    }

    private static Map<String, JsonElement> withoutName(JsonObject statement) {
        return Maps.filterKeys(JsonTrees.members(statement), element -> !element.equals("Sid"));
    }

    static boolean isDenial(JsonObject statement) {
        return new JsonPrimitive("Deny").equals(statement.get("Effect"));
    }

    /** A policy that allows something, without those statements. Empty if it denies nothing. */
    public static Optional<String> denialsOf(String policy) {
        try {
            if (JsonTrees.parse(policy) instanceof JsonObject json && json.get("Statement") instanceof JsonArray all) {
                JsonArray denials = new JsonArray();
                for (JsonElement one : all) {
                    if (one instanceof JsonObject statement && isDenial(statement)) {
                        denials.add(statement);
                    }
                }
                json.add("Statement", denials);
                return denials.size() == 0 ? Optional.empty() : Optional.of(json.toString());
            }
            return Optional.empty();
        } catch (JsonParseException unknownEffect) {
            return Optional.empty();
        }
    }
}
