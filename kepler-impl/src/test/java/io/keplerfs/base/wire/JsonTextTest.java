package io.keplerfs.base.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Backups and mirrors compare stored text, so the text must stay the one that Gson writes. */
class JsonTextTest {
    @Test
    void everyCharacterIsWrittenAsGsonWritesIt() {
        for (int unit = 0; unit <= Character.MAX_VALUE; unit++) {
            String text = "a" + (char) unit + "b";

            assertThat(Codec.TEXT.write(text)).isEqualTo(new JsonPrimitive(text) + "\n");
        }
    }

    @Test
    void commasStandOnlyBetweenValues() {
        String json = Codec.SORTED_PAIRS
                .list()
                .listIn(1, "all")
                .text(List.of(List.of(), List.of(Map.of(), Map.of("a\"", "", "b", "c")), List.of()));

        assertThat(json)
                .isEqualTo("{\"format\":1,\"all\":[[],[{},{\"a\\\"\":\"\",\"b\":\"c\"}],[]]}")
                .isEqualTo(JsonParser.parseString(json).toString());
    }
}
