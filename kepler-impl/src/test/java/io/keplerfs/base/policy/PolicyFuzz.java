package io.keplerfs.base.policy;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonSyntaxException;
import com.google.gson.Strictness;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.fuzz.Parsers;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads a policy, and lets it judge requests. The same policy as Gson reads and writes it must judge alike. */
public final class PolicyFuzz {
    private static final List<List<String>> FACTS = List.of(
            List.of(), List.of("10.1.2.3"), List.of("::1", "true"), List.of("5", "2030-01-01T00:00:00Z", "a/*"));

    private static final TypeAdapter<JsonElement> TREES = new Gson().getAdapter(JsonElement.class);

    private PolicyFuzz() {}

    public static void check(byte[] input) {
        String text = new String(input, UTF_8);
        checkJson(text);
        Policy policy;
        try {
            policy = Policy.parse("team", text);
        } catch (MalformedPolicyException refused) {
            require(refused.getMessage() != null, "a refusal has a reason");
            return;
        }
        Policy again = Policy.stored("team", JsonTrees.parse(text).toString());
        require(verdicts(policy).equals(verdicts(again)), "the spelling of JSON changes no verdict");
        require(policy.isPublic() == again.isPublic(), "the spelling of JSON makes nothing public");
    }

    /** Gson's strict mode is a second opinion on the grammar. */
    private static void checkJson(String text) {
        String refusal = "";
        try {
            StrictJson.parse(text);
        } catch (JsonSyntaxException refused) {
            refusal = refused.getMessage();
        }
        if (refusal.isEmpty() || refusal.startsWith("not valid JSON")) {
            require(refusal.isEmpty() == isJsonForGson(text), "both readers know the same grammar");
        }
    }

    private static boolean isJsonForGson(String text) {
        JsonReader reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        try {
            return TREES.read(reader) != null && reader.peek() == JsonToken.END_DOCUMENT;
        } catch (IOException malformed) {
            return false;
        }
    }

    private static List<Policy.Verdict> verdicts(Policy policy) {
        List<Policy.Verdict> verdicts = new ArrayList<>();
        for (Optional<String> user : List.of(Optional.<String>empty(), Optional.of("ann"))) {
            for (List<String> facts : FACTS) {
                AccessRequest request = new AccessRequest(user, "s3:GetObject", "team/ann/a.jpg", key -> facts);
                Policy.Verdict verdict = policy.judge(request, new StepBudget());
                require(
                        verdict != Policy.Verdict.ALLOW || policy.mayAllow(user, request.action()),
                        "what is allowed may be allowed");
                verdicts.add(verdict);
            }
        }
        return verdicts;
    }

    public static List<byte[]> seeds() {
        return Parsers.utf8(
                """
                {"Version":"2012-10-17","Id":"a","Statement":[{"Sid":"\\u00e9\\n","Effect":"Allow","Principal":{"AWS":
                ["ann","arn:aws:iam::bob:root","arn:aws:iam::1:user/cy"]},"Action":["s3:Get*","s3:?utObject"],
                "Resource":"arn:aws:s3:::team/${aws:username}/*${*}"}]}""",
                """
                {"Statement":{"Effect":"Deny","NotPrincipal":{"CanonicalUser":"bob"},"NotAction":"s3:PutObject",
                "NotResource":["arn:aws:s3:::team","arn:aws:s3:::te*/x"]}}""",
                when("'IpAddress':{'aws:SourceIp':['10.0.0.0/8','2001:db8::/32','::ffff:1.2.3.4']}"),
                when("'NotIpAddressIfExists':{'aws:SourceIp':'10.1.2.3'},'Bool':{'aws:SecureTransport':true}"),
                when("'NumericLessThanEquals':{'s3:max-keys':[10,-1.5e3]},'Null':{'s3:prefix':'false'}"),
                when("'DateGreaterThan':{'aws:CurrentTime':['2020-01-01T00:00:00Z','2020-01-01'],'aws:EpochTime':1}"),
                when("'ForAnyValue:StringLike':{'s3:RequestObjectTagKeys':['a*b?','${aws:userid}']}"),
                when("'ForAllValues:StringNotEqualsIgnoreCase':{'s3:ExistingObjectTag/a':'b'}"),
                when("'ArnLike':{'s3:x-amz-copy-source':'arn:aws:s3:::*'}"));
    }

    private static String when(String conditions) {
        return ("{'Statement':[{'Effect':'Allow','Principal':'*','Action':'s3:*','Resource':'*','Condition':{"
                        + conditions + "}}]}")
                .replace('\'', '"');
    }
}
