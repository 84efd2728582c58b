package io.keplerfs.gateway.s3.browser;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.base.Utf8;
import com.google.common.primitives.Longs;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.signature.PostForm;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the signer of a POST form lets a browser upload.
 *
 * @param leastBytes of the file, as {@code mostBytes}
 */
record PostPolicy(Instant expiration, List<Condition> conditions, long leastBytes, long mostBytes) {
    private static final Set<String> FREE_FIELDS = Set.of("policy", "signature", "awsaccesskeyid", "x-amz-signature");

    /** One for each field, of which a form has a dozen. */
    private static final int MAX_CONDITIONS = 500;

    /** @param field in lower case */
    record Condition(String field, boolean isPrefix, String value) {
        /** Browsers obey the last of several content types, so each must match. */
        boolean allows(String given) {
            if (isPrefix && field.equals("content-type")) {
                return Splitter.on(',').trimResults().splitToList(given).stream()
                        .allMatch(type -> type.startsWith(value));
            }
            return isPrefix ? given.startsWith(value) : given.equals(value);
        }

        @Override
        public String toString() {
            return "the field '" + field + "' must " + (isPrefix ? "start with '" : "be '") + value + "'";
        }
    }

    /** Reads the field {@code policy}, or refuses it with InvalidPolicyDocument. */
    static PostPolicy parse(String base64) {
        try {
            byte[] bytes = Base64.getMimeDecoder().decode(base64);
            if (!Utf8.isWellFormed(bytes)) {
                throw invalid("must be UTF-8");
            }
            JsonElement json = StrictJson.parseForgiving(new String(bytes, UTF_8));
            if (!(json instanceof JsonObject document) || !(document.get("conditions") instanceof JsonArray list)) {
                throw invalid("must be a JSON object with the list 'conditions'");
            }
            Instant expiration = Instant.parse(text(document.get("expiration"), "'expiration'"));
            PostPolicy policy = new PostPolicy(expiration, List.of(), 0, Long.MAX_VALUE);
            for (JsonElement condition : list) {
                policy = policy.and(condition);
            }
            return policy;
        } catch (JsonParseException malformed) {
            throw invalid("is refused: " + malformed.getMessage());
        } catch (IllegalArgumentException | DateTimeException malformed) {
            throw new S3Exception(
                    S3Error.INVALID_POLICY_DOCUMENT,
                    "the policy must be base64 of JSON, with an 'expiration' such as 2030-01-31T12:00:00Z",
                    malformed);
        }
    }

    private PostPolicy and(JsonElement condition) {
        if (condition instanceof JsonObject pairs && pairs.size() > 0) {
            PostPolicy all = this;
            for (Map.Entry<String, JsonElement> pair : pairs.entrySet()) {
                all = all.and(pair.getKey(), false, text(pair.getValue(), pair.getKey()));
            }
            return all;
        } else if (condition instanceof JsonArray parts && parts.size() == 3) {
            String operator = Ascii.toLowerCase(text(parts.get(0), "an operator"));
            String first = text(parts.get(1), operator);
            String second = text(parts.get(2), operator);
            if (operator.equals("content-length-range")) {
                return new PostPolicy(
                        expiration, conditions, Math.max(leastBytes, size(first)), Math.min(mostBytes, size(second)));
            } else if ((operator.equals("eq") || operator.equals("starts-with")) && first.startsWith("$")) {
                return and(first.substring(1), !operator.equals("eq"), second);
            }
        }
        throw invalid("has a condition that is none of {\"field\": value}, [\"eq\", \"$field\", value], "
                + "[\"starts-with\", \"$field\", value] and [\"content-length-range\", least, most]");
    }

    private PostPolicy and(String field, boolean isPrefix, String value) {
        if (conditions.size() == MAX_CONDITIONS) {
            throw invalid("may have " + MAX_CONDITIONS + " conditions");
        }
        List<Condition> more = new ArrayList<>(conditions);
        more.add(new Condition(Ascii.toLowerCase(field), isPrefix, value));
        return new PostPolicy(expiration, more, leastBytes, mostBytes);
    }

    private static String text(@Nullable JsonElement value, String purpose) {
        if (value instanceof JsonPrimitive single) {
            return single.getAsString();
        }
        throw invalid("needs a single value for " + purpose);
    }

    private static long size(String text) {
        Long bytes = Longs.tryParse(text);
        if (bytes == null || bytes < 0) {
            throw invalid("needs numbers of bytes in content-length-range, not '" + text + "'");
        }
        return bytes;
    }

    private static S3Exception invalid(String how) {
        return S3Error.INVALID_POLICY_DOCUMENT.because("the policy " + how);
    }

    /** Refuses a form with AccessDenied. The bucket needs a condition too, or the form would work in every bucket of its signer. */
    void check(PostForm form, String bucket, Instant now) {
        if (now.isAfter(expiration)) {
            throw denied("it has expired at " + expiration);
        }
        Map<String, String> given = new HashMap<>(form.fields());
        given.put("bucket", bucket);
        for (Condition condition : conditions) {
            if (!condition.allows(given.getOrDefault(condition.field, ""))) {
                throw denied(condition.toString());
            }
        }
        conditions.forEach(condition -> given.remove(condition.field));
        for (String field : given.keySet()) {
            if (!FREE_FIELDS.contains(field)
                    && !field.startsWith("x-ignore-")
                    && !field.startsWith("x-amz-checksum-")) {
                throw denied("it has no condition for the field '" + field + "'");
            }
        }
    }

    private static S3Exception denied(String why) {
        return S3Error.ACCESS_DENIED.because("the policy does not allow this form: " + why);
    }
}
