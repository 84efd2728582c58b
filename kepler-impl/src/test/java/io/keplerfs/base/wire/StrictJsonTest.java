package io.keplerfs.base.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonSyntaxException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StrictJsonTest {
    @Test
    void allOfTheGrammarIsRead() {
        String text =
                "\uFEFF {\"a\" : [ -0.5e+3, 0, 12E1, true, false, null, {}, [ ] ],\r\n\t\"\\u0062\":\"\\/\\n\\\"é\"} ";

        assertThat(StrictJson.parse(text))
                .hasToString("{\"a\":[-0.5e+3,0,12E1,true,false,null,{},[]],\"b\":\"/\\n\\\"é\"}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " ",
                "[1;2]",
                "[1,]",
                "[,1]",
                "{\"a\":1,}",
                "{a:1}",
                "{'a':1}",
                "{\"a\"=1}",
                "{\"a\":b}",
                "[1] 2",
                "[1]\0",
                "[1] // c",
                "/* c */ 1",
                "# c\n1",
                ")]}'\n1",
                "TRUE",
                "nul",
                "NaN",
                "01",
                "+1",
                "-",
                "1.",
                ".5",
                "1e",
                "\"a",
                "\"a\nb\"",
                "\"\\'\"",
                "\"\\u12\"",
                "\"\\u+123\"",
                "\"\\",
                "[",
                "{\"a\":",
                "\f1"
            })
    void whatIsNoJsonIsRefused(String text) {
        assertRefused(text, "not valid JSON at line 1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-0",
                "1.0",
                "1e3",
                "999999999999999999",
                "9999999999999999999",
                "\"a\\\"\\\\\\/\\b\\f\\n\\r\\tb\\u00E9\\ud83d\\ude00\\u0000c\"",
                "{\"b\":null,\"a\":[4294967297]}"
            })
    void theTreeIsThatOfGson(String text) {
        assertThat(StrictJson.parse(text))
                .isEqualTo(JsonTrees.parse(text))
                .hasToString(JsonTrees.parse(text).toString());
    }

    @Test
    void aMistakeIsNamedWithItsPlace() {
        assertRefused(
                "{\"secret\":1\n ;",
                "not valid JSON at line 2 column 3: expected a comma and a name in double quotes, or }");
    }

    @Test
    void aCommentIsForgivenOnlyBeforeTheEndOfTheValue() {
        assertThat(StrictJson.parseForgiving("{a: /* b */ 'c'}")).hasToString("{\"a\":\"c\"}");
        assertThatThrownBy(() -> StrictJson.parseForgiving("{\"a\": 1} # , b: 2}"))
                .hasMessageEndingWith("expected the end");
    }

    @Test
    void aNameCountsOnceHoweverItIsSpelled() {
        assertRefused("{\"a\":1,\"\\u0061\":2}", "'a' occurs twice");
        assertThat(StrictJson.parse("{\"a\":{\"a\":1}}").isJsonObject()).isTrue();
    }

    @Test
    void eachLimitIsReachedAndNamed() {
        assertThat(StrictJson.parse("[".repeat(32) + "]".repeat(32)).isJsonArray())
                .isTrue();
        assertRefused("[".repeat(33) + "]".repeat(33), "32 levels");
        assertThat(StrictJson.parse(list(31_999)).getAsJsonArray()).hasSize(31_999);
        assertRefused(list(32_000), "32000 values");
        assertThat(StrictJson.parseAnswer(list(32_000)).getAsJsonArray()).hasSize(32_000);
        assertThat(StrictJson.parse("1".repeat(100)).getAsString()).hasSize(100);
        assertRefused("1".repeat(101), "100 characters");
    }

    private static String list(int length) {
        return "[" + "1,".repeat(length - 1) + "1]";
    }

    private static void assertRefused(String text, String reason) {
        assertThatThrownBy(() -> StrictJson.parse(text))
                .isInstanceOf(JsonSyntaxException.class)
                .hasMessageContaining(reason);
    }
}
