package io.keplerfs.base.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Stored JSON is compared and hashed, so its bytes must stay those that Gson wrote. */
class JsonOutputTest {
    @Test
    void everyCharacterIsWrittenAsGsonWritesIt() {
        List<String> texts = new ArrayList<>(List.of("", "\n\"é😀\\"));
        texts.add(null);
        for (int unit = 0; unit <= Character.MAX_VALUE; unit++) {
            texts.add("a" + (char) unit + "b");
        }
        JsonArray expected = new JsonArray();
        texts.forEach(expected::add);

        assertThat(Arrays.mismatch(Codec.TEXT.list().bytes(texts), (expected + "\n").getBytes(UTF_8)))
                .isEqualTo(-1);
    }

    /** The remote client refuses such a text in a request, which it cannot do with a question mark. */
    @Test
    void aTreeKeepsHalfASurrogatePair() {
        String cut = "😀😀".substring(0, 3);

        assertThat(Codec.PAIRS.tree(Map.of("prefix", cut)).get("prefix").getAsString())
                .isEqualTo(cut);
    }

    @Test
    void punctuationFitsWhereverTheBufferEnds() {
        for (int length = 0; length < 1100; length++) {
            String name = "n".repeat(length);

            assertThat(Codec.PAIRS.list().text(List.of(Map.of(), Map.of(name, ""), Map.of("é", name))))
                    .isEqualTo("[{},{\"" + name + "\":\"\"},{\"é\":\"" + name + "\"}]");
        }
    }
}
