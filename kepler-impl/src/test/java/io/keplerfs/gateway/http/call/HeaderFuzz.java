package io.keplerfs.gateway.http.call;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.Credentials;
import io.keplerfs.base.wire.NamedDigests;
import io.keplerfs.fuzz.Parsers;
import io.keplerfs.gateway.web.message.Sender;
import io.keplerfs.gateway.web.message.TrustedProxies;
import io.keplerfs.text.AddressRange;
import io.keplerfs.text.ByteRange;
import io.keplerfs.text.EntityTag;
import io.keplerfs.text.HttpDate;
import io.keplerfs.text.RangeRequest;
import io.keplerfs.text.ReadConditions;
import io.keplerfs.text.ReadConditions.Verdict;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderValidationUtil;
import io.netty.handler.codec.http.HttpHeaders;
import java.time.Instant;
import java.util.Base64;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Takes the input for one line of a request, and gives its value to the parser of that header. */
public final class HeaderFuzz {
    private static final String BODY = "body";
    private static final byte[] DIGEST =
            Hashing.sha256().hashString(BODY, UTF_8).asBytes();
    private static final int FILE_BYTES = 100;
    private static final Instant MODIFIED = Instant.parse("2026-01-02T03:04:05Z");
    private static final TrustedProxies PROXIES = TrustedProxies.parse(List.of("10.0.0.0/8"));
    private static final Sender PROXY = sender("10.0.0.1");
    private static final Sender STRANGER = sender("203.0.113.7");
    private static final Pattern HOST = Pattern.compile("[\\w.:\\[\\]-]+");

    private HeaderFuzz() {}

    private static Sender sender(String address) {
        return new Sender(AddressRange.literal(address).orElseThrow(), false, "node");
    }

    public static void check(byte[] input) {
        String[] line = new String(input, ISO_8859_1).split(": ", 2);
        if (line.length < 2 || !isValue(line[1])) {
            return;
        }
        switch (line[0]) {
            case "Authorization" -> checkKey(line[1]);
            case "Content-Digest" -> checkDigests(List.of(), List.of(line[1]));
            case "Content-MD5" -> checkDigests(List.of(line[1]), List.of());
            case "Range" -> checkRange(line[1]);
            case "If-Modified-Since" -> checkDate(line[1]);
            case "If-Match" -> checkTags(line[1]);
            case "Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Proto" ->
                checkForwarding(line[0], line[1]);
            default -> {}
        }
    }

    /** The decoder of HTTP trims a value, and refuses control characters. */
    private static boolean isValue(String text) {
        return HttpHeaderValidationUtil.validateValidHeaderValue(text) < 0;
    }

    private static void checkKey(String value) {
        ShownKey.of(new DefaultHttpHeaders().add("Authorization", value)).ifPresent(key -> {
            String token = key.credentials().bearerToken();
            require(token.startsWith("kfs_" + key.id() + "_"), "the id is that of the key that is checked");
            require(!key.id().contains("_"), "an id ends at the first underscore");
        });
    }

    private static void checkDigests(List<String> md5, List<String> digests) {
        boolean passes;
        try {
            passes = passes(md5, digests);
        } catch (IllegalArgumentException refused) {
            require(String.valueOf(refused.getMessage()).startsWith("Content-"), "a refusal names its header");
            return;
        }
        require(passes(md5, with(digests, DIGEST)) == passes, "a right digest changes nothing");
        require(!passes(md5, with(digests, new byte[DIGEST.length])), "nothing hides a wrong digest");
    }

    private static List<String> with(List<String> lines, byte[] sha256) {
        return Stream.concat(lines.stream(), Stream.of(digestLine(sha256))).toList();
    }

    private static String digestLine(byte[] sha256) {
        return "sha-256=:" + Base64.getEncoder().encodeToString(sha256) + ":";
    }

    private static boolean passes(List<String> md5, List<String> digests) {
        NamedDigests named = new NamedDigests(
                name -> Map.of("Content-MD5", md5, "Content-Digest", digests).getOrDefault(name, List.of()));
        named.update(UTF_8.encode(BODY));
        return named.mismatch().isEmpty();
    }

    private static void checkRange(String value) {
        for (long size : new long[] {0, 1, FILE_BYTES, Long.MAX_VALUE}) {
            List<ByteRange> ranges = RangeRequest.parse(value, size).ranges().stream()
                    .sorted(Comparator.comparingLong(ByteRange::first))
                    .toList();
            require(ranges.size() <= RangeRequest.MAX_RANGES, "the ranges are few");
            long end = -1;
            for (ByteRange range : ranges) {
                require(range.first() > end && range.length() > 0, "no byte is sent twice");
                require(range.length() <= size - range.first(), "a range lies in the file");
                end = range.end();
            }
        }
        RangeRequest request = RangeRequest.parse(value, FILE_BYTES);
        BitSet sent = new BitSet();
        request.ranges().forEach(range -> sent.set((int) range.first(), (int) range.end()));
        require(!request.partial() || sent.equals(askedFor(value)), "exactly the requested bytes are sent");
    }

    /** A second reading of a valid header, after RFC 9110. */
    private static BitSet askedFor(String value) {
        BitSet asked = new BitSet();
        for (String spec : value.substring(value.indexOf('=') + 1).split(",")) {
            String[] ends = spec.strip().split("-", -1);
            if (ends[0].isEmpty()) {
                asked.set(FILE_BYTES - capped(ends[1]), FILE_BYTES);
            } else {
                asked.set(capped(ends[0]), ends[1].isEmpty() ? FILE_BYTES : Math.min(FILE_BYTES, capped(ends[1]) + 1));
            }
        }
        return asked;
    }

    private static int capped(String digits) {
        return digits.chars().reduce(0, (number, digit) -> Math.min(FILE_BYTES, 10 * number + digit - '0'));
    }

    private static void checkDate(String value) {
        Optional<Instant> date = HttpDate.parse(value);
        require(date.map(HttpDate::format).flatMap(HttpDate::parse).equals(date), "a date reads back");
        boolean isUnchanged = date.filter(since -> !since.isBefore(MODIFIED)).isPresent();
        require(
                verdict("If-Modified-Since", value) == (isUnchanged ? Verdict.NOT_MODIFIED : Verdict.SEND),
                "only a date that is late enough spares the content");
    }

    private static void checkTags(String value) {
        List<EntityTag> tags = EntityTag.parseList(value);
        String written = tags.stream()
                .map(tag -> (tag.weak() ? "W/" : "") + EntityTag.quoted(tag.value()))
                .collect(Collectors.joining(", "));
        require(EntityTag.parseList(written).equals(tags), "a list of ETags reads back");
        if (verdict("If-Match", value) == Verdict.SEND) {
            require(value.contains("\"tag\"") || value.strip().equals("*"), "only the ETag of the file matches");
            require(verdict("If-None-Match", value) == Verdict.NOT_MODIFIED, "a strong match is also a weak one");
        }
    }

    private static Verdict verdict(String name, String value) {
        return new ReadConditions(asked -> asked.equals(name) ? List.of(value) : List.of(), "tag", MODIFIED).verdict();
    }

    private static void checkForwarding(String name, String value) {
        HttpHeaders headers = new DefaultHttpHeaders().add(name, value);
        Sender untrusted = PROXIES.senderOf(STRANGER, headers);
        require(
                new Sender(untrusted.address(), untrusted.tls(), untrusted.host()).equals(STRANGER)
                        && !untrusted.hidden(),
                "only a trusted proxy is believed");
        require(HOST.matcher(PROXIES.senderOf(PROXY, headers).host()).matches(), "a host can stand in a link");

        String client = STRANGER.address().getHostAddress();
        HttpHeaders passedOn =
                name.equals("Forwarded") ? headers.add(name, "for=" + client) : headers.add("X-Forwarded-For", client);
        require(
                PROXIES.senderOf(PROXY, passedOn).client().equals(STRANGER.client()),
                "no client changes the address that its proxy has appended");
    }

    public static List<byte[]> seeds() {
        return Parsers.utf8(
                "Authorization: Bearer " + Credentials.of("id", "secret").bearerToken(),
                "Authorization: Basic " + Base64.getEncoder().encodeToString("id:secret".getBytes(UTF_8)),
                "Content-Digest: " + digestLine(DIGEST) + ";a=\"b,c\", crc32c=0a0b0c0d, other=1",
                "Content-MD5: " + Base64.getEncoder().encodeToString(new byte[16]),
                "Range: bytes=0-9, 5-20,-7,90-",
                "Range: bytes=9223372036854775806-9223372036854775808",
                "If-Modified-Since: " + HttpDate.format(MODIFIED),
                "If-Modified-Since: Friday, 02-Jan-26 03:04:05 GMT",
                "If-Modified-Since: Fri Jan  2 03:04:04 2026",
                "If-Match: W/\"a\", " + EntityTag.quoted("tag"),
                "If-Match: *",
                "Forwarded: for=\"[2001:db8::1]:80\";proto=https;host=files.example, for=10.0.0.2;by=\"a\\\"b\"",
                "X-Forwarded-For: 192.0.2.1:5, fe80::1%eth0, 10.0.0.2",
                "X-Forwarded-Host: [2001:db8::1]:8443",
                "X-Forwarded-Port: 8443",
                "X-Forwarded-Proto: https, http");
    }
}
