package io.keplerfs.gateway.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.text.Xml;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class XmlTest {
    @Test
    void namespacesIndentationAndCommentsDoNotCount() {
        String document = """
                \uFEFF<?xml version="1.0"?>
                <s3:Root xmlns:s3="urn:any" xmlns:xsi="urn:other">
                  <!-- a comment -->
                  <s3:Key xsi:type="T"> a<![CDATA[<]]>&amp; </s3:Key>
                </s3:Root>
                """;

        assertThat(Xml.parse(document.getBytes(UTF_8), "Root"))
                .isEqualTo(Xml.of("Root", Xml.leaf("Key", " a<& ").withAttribute("type", "T")));
    }

    @Test
    void aWrittenDocumentIsReadBack() {
        Xml written =
                Xml.of("Root").with("Key", "\"<a>\" &\r\n\t\u00fc\uD83D\uDE00").with("Missing", null);

        assertThat(Xml.parse(written.toDocument())).isEqualTo(written);
    }

    @Test
    void timesAreCutToMilliseconds() {
        assertThat(Xml.time(Instant.parse("2026-01-02T03:04:05.999999Z"))).isEqualTo("2026-01-02T03:04:05.999Z");
        assertThat(Xml.time(Instant.EPOCH)).isEqualTo("1970-01-01T00:00:00.000Z");
    }

    static Stream<String> refused() {
        return Stream.of(
                "",
                "<Other/>",
                "<Root/><Root/>",
                "<Root>\u00ff</Root>",
                "<!DOCTYPE Root [<!ENTITY e SYSTEM 'file:///etc/passwd'>]><Root>&e;</Root>",
                "<!DOCTYPE Root SYSTEM 'http://127.0.0.1:1/'><Root/>",
                "<?xml version='1.1'?><Root>&#x1;</Root>",
                "<Root>" + "<a>".repeat(10) + "</a>".repeat(10) + "</Root>",
                "<Root>" + "<a/>".repeat(60_000) + "</Root>",
                "<?a?>".repeat(120_000) + "<Root/>",
                "<Root><a:1/></Root>",
                "<Root>" + "a".repeat(4000) + "<!---->" + "a".repeat(97) + "</Root>",
                IntStream.range(0, 17)
                        .mapToObj(i -> " xmlns:a" + i + "='u'")
                        .collect(Collectors.joining("", "<Root", "/>")));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("refused")
    void aMalformedOrHarmfulDocumentIsRefused(String document) {
        assertThatThrownBy(() -> Xml.parse(document.getBytes(ISO_8859_1), "Root"))
                .satisfies(refusal -> assertThat(Failures.explain(refusal).map(S3Exception::error))
                        .contains(S3Error.MALFORMED_XML));
    }

    @Test
    void aRefusalNamesItsLimit() {
        String attributes =
                IntStream.range(0, 17).mapToObj(i -> " a" + i + "=''").collect(Collectors.joining());
        Map.of(
                        "<a" + attributes + "/>",
                        "an element may have 16 attributes",
                        "<a>".repeat(11) + "</a>".repeat(11),
                        "a document may have 10 levels",
                        "<a>" + "<b/>".repeat(60_000) + "</a>",
                        "a document may have 60000 elements and attributes",
                        "<a>" + "b".repeat(4097) + "</a>",
                        "a text may have 4096 characters")
                .forEach((document, limit) -> assertThatThrownBy(() -> Xml.parse(document.getBytes(UTF_8)))
                        .hasMessage(limit));
    }
}
