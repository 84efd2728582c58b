package io.keplerfs.base.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.keplerfs.text.Excerpt;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.Adler32;
import java.util.zip.CRC32C;

/**
 * Checks a body against the digests that its sender names in {@code Content-MD5}, in {@code Content-Digest} and {@code
 * Repr-Digest} (RFC 9530), and in {@code Digest} (RFC 3230). For one thread at a time.
 *
 * <p>Senders spell a digest in many ways, and each that leaves no doubt is read. A header may offer several algorithms, of
 * which one must be known. Otherwise its sender would trust a check that nobody has made.
 */
public final class NamedDigests {
    public static final String MD5_HEADER = "Content-MD5";
    public static final String HEADER = "Content-Digest";

    /** The headers that name their algorithms. */
    public static final List<String> DICTIONARIES = List.of(HEADER, "Repr-Digest", "Digest");

    public static final List<String> ALL_HEADERS =
            Stream.concat(Stream.of(MD5_HEADER), DICTIONARIES.stream()).toList();

    /** A member of a dictionary ends at a comma that is not in quotes. */
    private static final Pattern MEMBER = Pattern.compile("(?:[^,\"]++|\"[^\"]*+\"?)++");

    private static final CharMatcher AROUND_VALUE = CharMatcher.anyOf(":\" \t");

    private enum Algorithm {
        SHA_256(32),
        SHA_512(64),
        SHA(20),
        MD5(16),
        CRC32C(4),
        ADLER(4);

        private final String word = Ascii.toLowerCase(name()).replace('_', '-');
        private final int lengthBytes;

        Algorithm(int lengthBytes) {
            this.lengthBytes = lengthBytes;
        }

        boolean isCalled(String name) {
            return Ascii.equalsIgnoreCase(name.replace("-", ""), word.replace("-", ""))
                    || (this == ADLER && Ascii.equalsIgnoreCase(name, "adler32"));
        }

        RunningHash start() {
            return switch (this) {
                case CRC32C -> RunningHash.of32Bits(new CRC32C());
                case ADLER -> RunningHash.of32Bits(new Adler32());
                default -> RunningHash.named(word);
            };
        }
    }

    private record Claim(String header, Algorithm algorithm, byte[] digest) {}

    private final List<Claim> claims = new ArrayList<>();
    private final Map<Algorithm, RunningHash> running = new EnumMap<>(Algorithm.class);

    /**
     * @param headers gives all lines of a header
     *
     * @throws IllegalArgumentException if a value cannot be a digest of its algorithm, so that no body could match, or if a
     *     header has no digest that can be checked
     */
    public NamedDigests(Function<String, List<String>> headers) {
        for (String line : headers.apply(MD5_HEADER)) {
            Stream.of(line.split(",")).forEach(value -> add(MD5_HEADER, Algorithm.MD5, value));
        }
        DICTIONARIES.forEach(header -> addDictionary(header, headers.apply(header)));
    }

    /** The value of {@link #HEADER} for a body. */
    public static String crc32cOf(byte[] body) {
        RunningHash crc = Algorithm.CRC32C.start();
        crc.update(ByteBuffer.wrap(body));
        return Algorithm.CRC32C.word + "=:" + Base64.getEncoder().encodeToString(crc.finish()) + ":";
    }

    private void addDictionary(String header, List<String> lines) {
        int before = claims.size();
        for (String line : lines) {
            MEMBER.matcher(line).results().forEach(member -> addMember(header, member.group()));
        }
        if (claims.size() == before && !lines.stream().allMatch(String::isBlank)) {
            throw new IllegalArgumentException(header + " is '" + Excerpt.of(String.join(", ", lines))
                    + "', which has no digest that can be checked. Use one of "
                    + Stream.of(Algorithm.values()).map(known -> known.word).toList());
        }
    }

    private void addMember(String header, String member) {
        String[] nameAndValue = member.split(";", 2)[0].split("=", 2);
        for (Algorithm algorithm : Algorithm.values()) {
            if (nameAndValue.length == 2 && algorithm.isCalled(nameAndValue[0].strip())) {
                add(header, algorithm, nameAndValue[1]);
            }
        }
    }

    private void add(String header, Algorithm algorithm, String text) {
        String value = AROUND_VALUE.trimFrom(text);
        if (value.isEmpty()) {
            return;
        }
        byte[] digest = decode(value, algorithm.lengthBytes)
                .orElseThrow(() -> new IllegalArgumentException(header + " has '" + Excerpt.of(value) + "' as "
                        + algorithm.word + ", which must be the base64 of " + algorithm.lengthBytes + " bytes"));
        claims.add(new Claim(header, algorithm, digest));
        running.computeIfAbsent(algorithm, Algorithm::start);
    }

    /** Reads base64, hexadecimal digits, and the base64 of such digits. Their lengths tell them apart. */
    private static Optional<byte[]> decode(String value, int lengthBytes) {
        try {
            return fromHex(value, lengthBytes).or(() -> {
                byte[] bytes =
                        Base64.getDecoder().decode(value.replace('-', '+').replace('_', '/'));
                return bytes.length == lengthBytes
                        ? Optional.of(bytes)
                        : fromHex(new String(bytes, ISO_8859_1).strip(), lengthBytes);
            });
        } catch (IllegalArgumentException noBase64) {
            return Optional.empty();
        }
    }

    private static Optional<byte[]> fromHex(String text, int lengthBytes) {
        return Optional.of(text)
                .filter(digits ->
                        digits.length() == 2 * lengthBytes && digits.chars().allMatch(HexFormat::isHexDigit))
                .map(HexFormat.of()::parseHex);
    }

    /** Whether there is nothing to check. */
    public boolean isEmpty() {
        return claims.isEmpty();
    }

    /** Adds the next bytes of the body, and leaves their buffer as it is. */
    public void update(ByteBuffer bytes) {
        running.values().forEach(hash -> hash.update(bytes.duplicate()));
    }

    /** Says which digest the body does not have. Empty if it has all. Call it once, after the last byte. */
    public Optional<String> mismatch() {
        Map<Algorithm, byte[]> computed = new EnumMap<>(Algorithm.class);
        running.forEach((algorithm, hash) -> computed.put(algorithm, hash.finish()));
        Base64.Encoder base64 = Base64.getEncoder();
        return claims.stream()
                .filter(claim -> !Arrays.equals(claim.digest, computed.get(claim.algorithm)))
                .findFirst()
                .map(claim -> "the body has the " + claim.algorithm.word + " "
                        + base64.encodeToString(computed.get(claim.algorithm)) + ", but " + claim.header + " names "
                        + base64.encodeToString(claim.digest) + ". Nothing was changed. Send it again");
    }
}
