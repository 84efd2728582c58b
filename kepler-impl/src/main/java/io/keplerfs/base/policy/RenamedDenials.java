package io.keplerfs.base.policy;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import io.keplerfs.base.wire.JsonTrees;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** Rewrites the Deny statements of a policy, so that they cover the same keys in a bucket of another name. */
@NullMarked
public record RenamedDenials(String original, String name) {
    private static final String EVERYTHING =
            "{\"Statement\":[{\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"*\",\"Resource\":\"*\"}]}";

    /** Empty if the policy denies nothing. A policy that does not parse denies everything, and so does the result. */
    public Optional<String> of(String policy) {
        try {
            if (!Policy.stored(original, policy).denies()) {
                return Optional.empty();
            }
        } catch (MalformedPolicyException | JsonParseException unreadable) {
            return Optional.of(EVERYTHING);
        }
        JsonObject json = JsonTrees.parse(policy).getAsJsonObject();
        JsonArray denials = new JsonArray();
        for (JsonObject statement : PolicyJson.statementsIn(json)) {
            if (Policy.isDenial(statement)) {
                rename(statement).ifPresent(denials::add);
            }
        }
        json.add("Statement", denials);
        return denials.size() == 0 ? Optional.empty() : Optional.of(json.toString());
    }

    /** Empty if the statement covers nothing in the bucket. */
    private Optional<JsonObject> rename(JsonObject statement) {
        boolean isNegated = statement.has("NotResource");
        String element = isNegated ? "NotResource" : "Resource";
        JsonArray renamed = new JsonArray();
        for (JsonElement resource : PolicyJson.oneOrMore(statement.remove(element), element)) {
            rename(resource.getAsString(), isNegated).forEach(renamed::add);
        }
        if (renamed.size() > 0) {
            statement.add(element, renamed);
        } else if (isNegated) {
            statement.addProperty("Resource", "*");
        } else {
            return Optional.empty();
        }
        return Optional.of(statement);
    }

    /** A wildcard may match a part of the name. So this keeps each rest of the pattern that can follow the whole name. */
    private List<String> rename(String arn, boolean isNegated) {
        if (arn.equals("*")) {
            return List.of(arn);
        }
        Set<String> rests = Set.of(arn.substring(PolicyJson.S3_ARN.length()));
        for (int at = 0; at < original.length(); at++) {
            char letter = original.charAt(at);
            Set<String> next = new TreeSet<>();
            for (String rest : rests) {
                String plain = rest.replaceFirst("^\\*+", "");
                if (plain.startsWith("${")) {
                    // The name of the caller could match here. In doubt, the statement denies.
                    return isNegated ? List.of() : List.of("*");
                } else if (rest.startsWith("*")) {
                    next.add(rest);
                }
                if (plain.startsWith("?") || plain.startsWith(String.valueOf(letter))) {
                    next.add(plain.substring(1));
                }
            }
            rests = next;
        }
        return rests.stream()
                .filter(rest -> rest.isEmpty() || Wildcard.of(rest).canStartWith("/"))
                .map(rest -> PolicyJson.S3_ARN + name + rest)
                .toList();
    }
}
