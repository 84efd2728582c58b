package io.keplerfs.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A secret on standard input is read as one in a file. */
class SecretInputTest {
    private static final String SECRET = "k5v2q7c4m3x6a2bdq7c4zzy5w3n6t2rj";

    private static String read(byte[] input) throws IOException {
        return new CommandEnvironment(
                        Map.of(),
                        new ByteArrayInputStream(input),
                        System.out,
                        System.err,
                        false,
                        KeplerCluster::connect,
                        KeplerNode::start)
                .readSecret();
    }

    @Test
    void aByteOrderMarkIsNoPartOfIt() throws IOException {
        assertThat(read(("\ufeff\u00c5" + SECRET + "\r\n").getBytes(UTF_8))).isEqualTo("\u00c5" + SECRET);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "x-UTF-16LE-BOM", "UTF-16LE", "ISO-8859-1"})
    void anotherEncodingIsRefused(String charset) {
        String text = (charset.startsWith("ISO") ? "\u00fc" : "") + SECRET + "\r\n";

        assertThatThrownBy(() -> read(text.getBytes(Charset.forName(charset))))
                .hasMessageContainingAll("standard input", "no text in UTF-8");
    }
}
