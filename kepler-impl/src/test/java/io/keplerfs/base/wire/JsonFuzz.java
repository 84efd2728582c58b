package io.keplerfs.base.wire;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonSyntaxException;
import io.keplerfs.fuzz.Parsers;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Gives a text to the three readers of JSON. Each takes what the stricter ones take, with the same meaning and within the same limits. */
public final class JsonFuzz {
    private JsonFuzz() {}

    public static void check(byte[] input) {
        String text = new String(input, UTF_8);
        Optional<String> strict = read(StrictJson::parse, text);
        Optional<String> quoted = read(StrictJson::parseQuoted, text);
        Optional<String> forgiving = read(StrictJson::parseForgiving, text);
        require(strict.isEmpty() || strict.equals(quoted), "strict JSON keeps its meaning");
        require(quoted.isEmpty() || quoted.equals(forgiving), "quoted JSON keeps its meaning");
        require(
                forgiving.flatMap(tree -> read(StrictJson::parse, tree)).equals(forgiving),
                "what is forgiven is a value that strict JSON can say, within its limits");
    }

    private static Optional<String> read(Function<String, JsonElement> reader, String text) {
        try {
            return Optional.of(reader.apply(text).toString());
        } catch (JsonSyntaxException refused) {
            require(refused.getCause() == null, "no message of Gson is passed on, because it may repeat a secret");
            return Optional.empty();
        }
    }

    public static List<byte[]> seeds() {
        return Parsers.utf8(
                "{\"a\": [1, -2.5e+3, true, null], \"b\": {\"c\": \"\\u00e9\\n\"}}",
                "\uFEFF{\"a\": TRUE, \"b\": \"line\nbreak\"}",
                "{a: 'b'; c => d, /* e */ f = [1,,NaN]} # g",
                ")]}'\n[]",
                "{a: 1, 'a': 2}",
                "[".repeat(StrictJson.MAX_DEPTH) + "a" + "]".repeat(StrictJson.MAX_DEPTH),
                "[a, " + "1".repeat(StrictJson.MAX_NUMBER_LENGTH) + "]");
    }
}
