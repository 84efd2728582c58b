package io.keplerfs.gateway.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.keplerfs.Credentials;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.gateway.http.call.OptionsParser;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Calls uploads in parts and copies as docs/reference/http.md describes them. */
class PartRoutesTest {

    private static Answer post(RealGateways cluster, String path, Credentials key, String body) throws IOException {
        return cluster.send("POST", cluster.url(0) + path, key, body.replace('\'', '"'));
    }

    @Test
    void anUploadTellsWhichPartsItHas() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            Credentials writer = cluster.key(Right.WRITE, "box").credentials();
            Answer begun = post(cluster, "/v1/uploads/box/a", writer, "{'contentType':'text/plain','ifNoneMatch':'*'}");
            String path =
                    "/v1/uploads/box/a?upload=" + begun.json().get("upload").getAsString();
            for (int part : List.of(4, 1, 2)) {
                cluster.send("PUT", cluster.url(0) + path + "&part=" + part, writer, "abc");
            }

            JsonObject state = cluster.get(0, path, writer).json();
            assertThat(begun.status()).isEqualTo(201);
            assertThat(state.get("parts")).hasToString("[[1,2],[4,4]]");
            assertThat(state.get("lastSha256").getAsString()).startsWith("ba7816bf");
            assertThat(post(cluster, path, writer, "").status()).isEqualTo(409);
            assertThat(cluster.get(0, path.replace("box/a", "box/b"), writer).status())
                    .isEqualTo(404);
            cluster.send("PUT", cluster.url(0) + path + "&part=3", writer, "-");
            assertThat(post(cluster, path, writer, "").json().get("contentType").getAsString())
                    .isEqualTo("text/plain");
            assertThat(cluster.nodes.get(0).cluster().bucket("box").get("a"))
                    .asString(UTF_8)
                    .isEqualTo("abcabc-abc");
        }
    }

    @Test
    void aCopyNeedsTheRightsToReadEverySourceAndToWriteTheTarget() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            cluster.nodes.get(0).cluster().createBucket("own").put("file", new byte[1]);
            Rights rights = Rights.NONE.with(Right.READ, "own").with(Right.WRITE, "own");
            Credentials key = cluster.keys()
                    .create(AccessKeyOptions.named("own").withRights(rights))
                    .credentials();
            Map<String, Integer> statuses = Map.of(
                    "{'from':OWN,'to':OWN}", 200,
                    "{'from':OWN,'to':OWN,'ifNoneMatch':'*'}", 412,
                    "{'from':BOX,'to':OWN}", 403,
                    "{'from':[OWN,BOX],'to':OWN}", 403,
                    "{'from':OWN,'to':BOX}", 403,
                    "{'from':[1],'to':OWN}", 400,
                    "{'from':OWN}", 400,
                    "{'from':OWN,'to':OWN,'ifNonMatch':'*'}", 400);

            for (Map.Entry<String, Integer> call : statuses.entrySet()) {
                String body = call.getKey()
                        .replace("OWN", "{'bucket':'own','key':'file'}")
                        .replace("BOX", "{'bucket':'box','key':'file'}");
                assertThat(post(cluster, "/v1/copies", key, body).status())
                        .as(body)
                        .isEqualTo(call.getValue());
            }
        }
    }

    @Test
    void aWriterLearnsNothingByRepeatingTheVersionOfAnother() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            String version = cluster.nodes
                    .get(0)
                    .cluster()
                    .createBucket("drop")
                    .put("a", new byte[77], PutOptions.defaults().withMetadata("by", "hidden"))
                    .etag();
            Rights rights = Rights.NONE.with(Right.READ, "box").with(Right.WRITE, "drop");
            Credentials key = cluster.keys()
                    .create(AccessKeyOptions.named("drop").withRights(rights))
                    .credentials();
            String copy = "{'from':{'bucket':'box','key':'file'},'to':{'bucket':'drop','key':'a'}}".replace('\'', '"');

            for (Answer answer : List.of(
                    cluster.send(
                            "PUT",
                            cluster.url(0) + "/v1/files/drop/a",
                            key,
                            "x",
                            OptionsParser.VERSION_HEADER,
                            version),
                    cluster.send(
                            "POST", cluster.url(0) + "/v1/copies", key, copy, OptionsParser.VERSION_HEADER, version))) {
                assertThat(answer.json().toString()).contains(version).doesNotContain("hidden", ":77,");
            }
        }
    }
}
