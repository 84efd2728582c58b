package io.keplerfs.gateway.web.message;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.common.base.Splitter;
import com.google.common.net.InetAddresses;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerOptions;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TrustedProxiesTest {
    private static final TrustedProxies PROXIES = TrustedProxies.parse(List.of("10.0.0.0/8", "fd00::1"));

    /** A tilde is a line end, and {@code X-} stands for {@code X-Forwarded-}. */
    private static Sender senderOf(String peer, boolean tls, String lines) {
        HttpHeaders headers = new DefaultHttpHeaders();
        for (String line : Splitter.on('~').split(lines.replace("X-", "X-Forwarded-"))) {
            headers.add(
                    line.substring(0, line.indexOf(':')),
                    line.substring(line.indexOf(':') + 1).strip());
        }
        return PROXIES.senderOf(new Sender(InetAddresses.forString(peer), tls, "node"), headers);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Accept: *                                                     | 10.0.0.1    | http://node
            X-For: 192.0.2.1~X-Proto: HTTPS                               | 192.0.2.1   | https://node
            X-For: 192.0.2.6, 192.0.2.1:4711, 10.1.1.1~X-Proto: https     | 192.0.2.1   | https://node
            X-For: 192.0.2.6~X-For: 192.0.2.1~X-For: fd00::1              | 192.0.2.1   | http://node
            X-For: 10.2.2.2, 10.1.1.1                                     | 10.2.2.2    | http://node
            X-For: 2001:db8::7                                            | 2001:db8::7 | http://node
            X-For: [2001:db8::7]:4711, ::ffff:10.1.1.1                    | 2001:db8::7 | http://node
            X-For: fe80::7%eth9                                           | fe80::7     | http://node
            X-For: "192.0.2.6, 192.0.2.1                                  | 192.0.2.1   | http://node
            X-For: 192.0.2.6, unknown                                     | 10.0.0.1    | http://node
            X-For: localhost                                              | 10.0.0.1    | http://node
            X-For: 192.0.2.1~X-Proto: https, http                         | 192.0.2.1   | http://node
            X-For: 192.0.2.1, 10.1.1.1~X-Proto: https, http               | 192.0.2.1   | https://node
            X-For: 10.2.2.2~X-Proto: https, http                          | 10.2.2.2    | http://node
            X-Proto: https~X-Host: a.example~X-Port: 8443                 | 10.0.0.1    | https://a.example:8443
            X-Proto: https~X-Host: a.example~X-Port: 443                  | 10.0.0.1    | https://a.example
            X-Host: [::1]:81~X-Port: 82                                   | 10.0.0.1    | http://[::1]:81
            X-Host: a.example/path~X-Port: x                              | 10.0.0.1    | http://node
            X-For: 192.0.2.1~Forwarded: for=192.0.2.6;proto=https;host=a  | 192.0.2.1   | http://node
            X-Proto: http~Forwarded: for=192.0.2.6;proto=https            | 10.0.0.1    | http://node
            Forwarded: For="[2001:db8::7]:_x"; Proto="https";host="a:81"  | 2001:db8::7 | https://a:81
            Forwarded: for=192.0.2.6;proto=https~Forwarded: for=192.0.2.1 | 192.0.2.1   | http://node
            Forwarded: for=192.0.2.1;proto=https, for=10.1.1.1;proto=http | 192.0.2.1   | https://node
            Forwarded: for=192.0.2.6;x=", for=192.0.2.1                   | 192.0.2.1   | http://node
            Forwarded: for=192.0.2.1;host="a\\",for=192.0.2.6;x=\\\\"     | 192.0.2.1   | http://node
            Forwarded: for=192.0.2.6, for=_hidden;proto=https             | 10.0.0.1    | https://node
            """)
    void theSenderIsTheRightMostAddressThatIsNotTrusted(String headers, String address, String origin) {
        Sender sender = senderOf("10.0.0.1", false, headers);

        assertThat(sender.address()).isEqualTo(InetAddresses.forString(address));
        assertThat(sender.origin()).isEqualTo(origin);
        assertThat(senderOf("11.0.0.1", false, headers))
                .usingRecursiveComparison()
                .withEqualsForType(Object::equals, InetAddress.class)
                .ignoringFields("isDoubtful")
                .isEqualTo(new Sender(InetAddresses.forString("11.0.0.1"), false, "node"));
    }

    @Test
    void tlsFromTheProxyDoesNotMakeAPlainClientSecure() {
        assertThat(senderOf("fd00::1", true, "X-Proto: http").tls()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "localhost",
                "10.0.0.0/33",
                "10.0.0.0/",
                "10.0.0.256",
                "10.1",
                "010.0.0.1",
                "::1/129",
                "1:2",
                "*",
                "127.0.0.9:80",
                "[::1]:80",
                "[::1",
                "[localhost]"
            })
    void onlyAddressesAndRangesNameProxies(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TrustedProxies.parse(List.of(text)))
                .withMessageContaining(text)
                .withMessageContaining("single address");
    }

    @Test
    void anAddressOfIpv6MayHaveBrackets() {
        List<String> inBrackets = KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .trustedProxies(List.of("[::1]", "[fd00::]/8"))
                .build()
                .trustedProxies();

        assertThat(TrustedProxies.parse(inBrackets)).isEqualTo(TrustedProxies.parse(List.of("::1", "fd00::/8")));
    }
}
