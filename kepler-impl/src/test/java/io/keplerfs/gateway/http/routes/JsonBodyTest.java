package io.keplerfs.gateway.http.routes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class JsonBodyTest {
    @Test
    void bytesThatAreNotUtf8AreRefused() {
        assertThatThrownBy(() -> JsonBody.parse("{\"key\":\"Müller\"}".getBytes(ISO_8859_1)))
                .hasMessageContaining("not UTF-8");
    }

    @Test
    void singleQuotesAndCommentsAreTakenWithinTheLimits() throws Exception {
        byte[] body = "{name: 'ann', /* for a week */ 'rights': {}}".getBytes(UTF_8);

        assertThat(JsonBody.parse(body).get("name").getAsString()).isEqualTo("ann");
        for (String bad : List.of(
                "{a: 1, 'a': 2}",
                "{a: [" + "1;".repeat(40_000) + "1]}",
                "{a: " + "[".repeat(40) + "]".repeat(40) + "}",
                "{a: 1} {}")) {
            assertThatThrownBy(() -> JsonBody.parse(bad.getBytes(UTF_8))).hasMessageContaining("is refused");
        }
    }

    @Test
    void aTrueReplacementCharacterIsKept() throws Exception {
        byte[] body = "{\"key\":\"\ufffd\"}".getBytes(UTF_8);

        assertThat(JsonBody.parse(body).get("key").getAsString()).isEqualTo("\ufffd");
    }
}
