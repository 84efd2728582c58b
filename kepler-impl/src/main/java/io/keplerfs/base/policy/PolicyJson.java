package io.keplerfs.base.policy;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.base.policy.ConditionKey.Kind;
import io.keplerfs.base.policy.Statement.Choice;
import io.keplerfs.base.wire.JsonTrees;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the grammar of policies. Every method throws {@link MalformedPolicyException} for what does not fit. */
final class PolicyJson {
    static final String S3_ARN = "arn:aws:s3:::";
    private static final Set<String> VERSIONS = Set.of("2012-10-17", "2008-10-17");
    private static final List<String> POLICY_ELEMENTS = List.of("Version", "Id", "Statement");
    private static final List<String> STATEMENT_ELEMENTS = List.of(
            "Sid",
            "Effect",
            "Principal",
            "NotPrincipal",
            "Action",
            "NotAction",
            "Resource",
            "NotResource",
            "Condition");

    /** A user is its own account here. So the ARN of an account names a user, and in the ARN of a user the account is ignored. */
    private static final Pattern USER =
            Pattern.compile("arn:aws:iam::(?:([^:*?]+):root|[^:*?]*:user/([^*?]+))|(?!arn:)([^*?]+|\\*)");

    /** These do not read the object that they replace or delete. AWS does not offer its tags to them either. */
    private static final Set<String> BLIND_ACTIONS =
            Set.of("s3:putobject", "s3:deleteobject", "s3:deleteobjectversion");

    private PolicyJson() {}

    static List<Statement> statements(String bucket, JsonElement json) {
        refuseNull(json, "the policy");
        JsonObject policy = object(json, "the policy");
        allowOnly(policy, POLICY_ELEMENTS);
        if (policy.has("Version") && !VERSIONS.contains(text(policy.get("Version"), "Version"))) {
            throw new MalformedPolicyException("Version must be 2012-10-17");
        }
        return statementsIn(policy).stream()
                .map(statement -> statement(bucket, statement))
                .toList();
    }

    /** As {@link #statements}, for a policy that somebody sets now. Each of its restrictions must be able to apply. */
    static List<Statement> newStatements(String bucket, JsonElement json) {
        List<Statement> statements = statements(bucket, json);
        for (JsonObject written : statementsIn(json.getAsJsonObject())) {
            Statement statement = statement(bucket, written);
            each(written.get(written.has("Action") ? "Action" : "NotAction"), "Action", action -> action)
                    .forEach(action -> Restrictions.requireEffect(bucket, statement, action));
        }
        return statements;
    }

    static List<JsonObject> statementsIn(JsonObject policy) {
        return oneOrMore(required(policy, "Statement"), "Statement").stream()
                .map(statement -> object(statement, "a statement"))
                .toList();
    }

    private static void refuseNull(JsonElement json, String name) {
        if (json instanceof JsonObject object) {
            JsonTrees.members(object).forEach((member, value) -> refuseNull(value, member));
        } else if (json instanceof JsonArray array) {
            array.forEach(element -> refuseNull(element, name));
        } else if (json.isJsonNull()) {
            throw new MalformedPolicyException(name + " needs a value");
        }
    }

    private static Statement statement(String bucket, JsonObject json) {
        allowOnly(json, STATEMENT_ELEMENTS);
        Statement statement = new Statement(
                allows(text(required(json, "Effect"), "Effect")),
                choice(json, "Principal", PolicyJson::users),
                choice(json, "Action", actions -> each(actions, "Action", PolicyJson::action)),
                choice(json, "Resource", resources -> each(resources, "Resource", arn -> resource(bucket, arn))),
                json.has("Condition") ? conditions(object(json.get("Condition"), "Condition")) : List.of());
        if (statement.allows() && statement.users().negated()) {
            throw new MalformedPolicyException(
                    "Allow with NotPrincipal would let in every stranger. Name the users in Principal");
        }
        if (statement.conditions().stream()
                        .anyMatch(condition -> condition.key().kind() == Kind.EXISTING_TAG)
                && json.has("Action")
                && each(json.get("Action"), "Action", PolicyJson::lower).stream()
                        .anyMatch(BLIND_ACTIONS::contains)) {
            throw new MalformedPolicyException("s3:ExistingObjectTag does not apply to putting or deleting an object");
        }
        return statement;
    }

    private static boolean allows(String effect) {
        return switch (effect) {
            case "Allow" -> true;
            case "Deny" -> false;
            default -> throw new MalformedPolicyException("Effect must be Allow or Deny, not '" + effect + "'");
        };
    }

    private static <T> Choice<T> choice(JsonObject statement, String name, Function<JsonElement, List<T>> read) {
        boolean negated = statement.has("Not" + name);
        if (negated == statement.has(name)) {
            throw new MalformedPolicyException("a statement needs either " + name + " or Not" + name);
        }
        return new Choice<>(read.apply(statement.get(negated ? "Not" + name : name)), negated);
    }

    private static List<String> users(JsonElement principal) {
        if (principal.equals(new JsonPrimitive(Statement.EVERYBODY))) {
            return List.of(Statement.EVERYBODY);
        }
        JsonObject kinds = object(principal, "a Principal other than \"*\"");
        allowOnly(kinds, List.of("AWS", "CanonicalUser"));
        if (kinds.size() == 0) {
            throw new MalformedPolicyException("Principal is empty");
        }
        return kinds.entrySet().stream()
                .flatMap(kind -> each(kind.getValue(), "Principal", PolicyJson::user).stream())
                .toList();
    }

    private static String user(String principal) {
        Matcher user = USER.matcher(principal);
        if (!user.matches()) {
            throw new MalformedPolicyException(
                    "the principal '" + principal + "' is not *, the id of a user, or arn:aws:iam:::user/<id>");
        }
        return user.replaceFirst("$1$2$3");
    }

    private static Wildcard action(String action) {
        if (!action.equals("*") && !lower(action).matches("s3:[a-z*?]+")) {
            throw new MalformedPolicyException("'" + action + "' is not an action such as s3:GetObject");
        }
        return Wildcard.of(lower(action));
    }

    private static Wildcard resource(String bucket, String arn) {
        if (arn.equals("*") || arn.equals(S3_ARN + bucket)) {
            return Wildcard.of(arn.equals("*") ? arn : bucket);
        }
        Wildcard pattern = Wildcard.of(arn.startsWith(S3_ARN) ? arn.substring(S3_ARN.length()) : "");
        if (!bucket.equals(Policy.ANY_BUCKET) && !pattern.canStartWith(bucket + "/")) {
            throw new MalformedPolicyException(
                    "the resource '" + arn + "' is neither " + S3_ARN + bucket + " nor inside it");
        }
        return pattern;
    }

    private static List<Condition> conditions(JsonObject operators) {
        List<Condition> conditions = new ArrayList<>();
        for (String operator : operators.keySet()) {
            JsonObject keys = object(operators.get(operator), operator);
            if (keys.size() == 0) {
                throw new MalformedPolicyException("the condition " + operator + " is empty");
            }
            for (String key : keys.keySet()) {
                conditions.add(
                        Condition.parse(operator, ConditionKey.parse(key), each(keys.get(key), key, value -> value)));
            }
        }
        return List.copyOf(conditions);
    }

    private static void allowOnly(JsonObject json, List<String> names) {
        for (String name : json.keySet()) {
            if (!names.contains(name)) {
                throw new MalformedPolicyException(
                        "the element " + name + " is not supported. Allowed here are " + String.join(", ", names));
            }
        }
    }

    private static JsonElement required(JsonObject json, String name) {
        if (!json.has(name)) {
            throw new MalformedPolicyException(name + " is missing");
        }
        return json.get(name);
    }

    private static <T> List<T> each(JsonElement texts, String name, Function<String, T> read) {
        return oneOrMore(texts, name).stream()
                .map(one -> read.apply(text(one, name)))
                .toList();
    }

    static List<JsonElement> oneOrMore(JsonElement json, String name) {
        List<JsonElement> all = json instanceof JsonArray array ? JsonTrees.elements(array) : List.of(json);
        if (all.isEmpty()) {
            throw new MalformedPolicyException(name + " is empty");
        }
        return all;
    }

    private static JsonObject object(JsonElement json, String name) {
        if (json instanceof JsonObject object) {
            return object;
        }
        throw new MalformedPolicyException(name + " must be a JSON object");
    }

    private static String text(JsonElement json, String name) {
        if (json instanceof JsonPrimitive text) {
            return text.getAsString();
        }
        throw new MalformedPolicyException("a value of " + name + " must be a text");
    }

    private static String lower(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
