package io.keplerfs.gateway.s3.signature;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.keplerfs.access.StoredKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.base.s3.SigningKey;
import io.keplerfs.fuzz.Parsers;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Sender;
import io.keplerfs.text.HttpDate;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** Takes the input for the head of an S3 request. Whatever passes for signed must ask for what the holder of the key has signed. */
public final class SignatureFuzz {
    private static final Instant NOW = Instant.parse("2026-01-02T03:04:05Z");
    private static final String TIME = SigningKey.TIME.format(NOW);
    private static final String SCOPE = "20260102/here/s3/aws4_request";
    private static final String SECRET = "the-secret-of-the-fuzzed-key";
    private static final StoredKey KEY =
            StoredKey.create("fuzzed", SECRET, AccessKeyOptions.unchanged(), Instant.EPOCH);
    private static final Sender SENDER = new Sender(InetAddress.getLoopbackAddress(), false, "");
    private static final String PATH = "/photos/a";
    private static final String ACL = "x-amz-acl";

    private SignatureFuzz() {}

    public static void check(byte[] input) {
        head(input)
                .ifPresent(head -> mayRefuse(() -> {
                    S3Request request = S3Request.parse(head, SENDER, List.of(), List.of());
                    mayRefuse(() -> BodyClaims.of(request, true).checkOfDigests());
                    if (isSigned(request)) {
                        require(
                                request.method().equals("PUT") && request.path().equals(PATH),
                                "the signature covers the object");
                        require(
                                request.headers().getAll(ACL).equals(List.of("private")),
                                "the signature covers the ACL");
                    }
                }));
    }

    private static void mayRefuse(Runnable parser) {
        try {
            parser.run();
        } catch (S3Exception refused) {
            require(refused.error().status() != 500, "a request is never a fault of the node");
        }
    }

    /** Empty if the decoder of HTTP would refuse it. */
    private static Optional<HttpRequest> head(byte[] input) {
        String[] lines = new String(input, ISO_8859_1).split("\n", -1);
        String[] first = lines[0].split(" ", 2);
        try {
            HttpRequest head =
                    new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.valueOf(first[0]), first[first.length - 1]);
            for (int i = 1; i < lines.length; i++) {
                String[] header = lines[i].split(":", 2);
                head.headers().add(header[0], header[header.length - 1].strip());
            }
            return Optional.of(head);
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    private static boolean isSigned(S3Request request) {
        String authorization = request.header("Authorization").orElse("");
        Signature signature;
        if (authorization.startsWith(SignatureV2.PREFIX)) {
            signature = SignatureV2.ofHeader(request, authorization, NOW);
        } else if (!authorization.isEmpty()) {
            signature = SignatureV4.ofHeader(request, authorization, NOW);
        } else {
            signature = request.hasParameter("AWSAccessKeyId")
                    ? SignatureV2.ofQuery(request, NOW)
                    : SignatureV4.ofQuery(request, NOW);
        }
        return signature.verify(KEY, new SigningKeyCache()).isPresent();
    }

    private static String signV4(String query, String headers, String names) {
        String canonical = String.join("\n", "PUT", PATH, query, headers + "\n", names, BodyClaims.UNSIGNED);
        return SigningKey.derive(SECRET, SCOPE).sign(SigningKey.stringToSign(TIME, SCOPE, canonical));
    }

    private static String signV2(String date) {
        String text = String.join("\n", "PUT", "", "", date, ACL + ":private", PATH);
        return Base64.getEncoder()
                .encodeToString(Hashing.hmacSha1(SECRET.getBytes(UTF_8))
                        .hashString(text, UTF_8)
                        .asBytes());
    }

    public static List<byte[]> seeds() {
        String start = "PUT " + PATH;
        String few = "host:node\n" + ACL + ":private";
        String all = few + "\nx-amz-content-sha256:" + BodyClaims.UNSIGNED + "\nx-amz-date:" + TIME;
        String names = "host;" + ACL + ";x-amz-content-sha256;x-amz-date";
        String query =
                "X-Amz-Algorithm=" + SigningKey.ALGORITHM + "&X-Amz-Credential=fuzzed%2F" + SCOPE.replace("/", "%2F")
                        + "&X-Amz-Date=" + TIME + "&X-Amz-Expires=60&X-Amz-SignedHeaders=host%3B" + ACL;
        String date = HttpDate.format(NOW);
        String expires = Long.toString(NOW.getEpochSecond());
        List<byte[]> seeds = new ArrayList<>(Parsers.utf8(
                start + "\n" + all + "\nAuthorization:" + SigningKey.ALGORITHM + " Credential=fuzzed/" + SCOPE
                        + ", SignedHeaders=" + names + ", Signature=" + signV4("", all, names),
                start + "?" + query + "&X-Amz-Signature=" + signV4(query, few, "host;" + ACL) + "\n" + few,
                start + "\n" + few + "\nDate:" + date + "\nAuthorization:AWS fuzzed:" + signV2(date),
                start + "?AWSAccessKeyId=fuzzed&Expires=" + expires + "&Signature="
                        + URLEncoder.encode(signV2(expires), UTF_8) + "\n" + few));
        for (byte[] seed : seeds) {
            require(
                    isSigned(S3Request.parse(head(seed).orElseThrow(), SENDER, List.of(), List.of())),
                    "a seed is signed");
        }
        seeds.addAll(
                Parsers.utf8(
                        start
                                + "\nx-amz-content-sha256:STREAMING-UNSIGNED-PAYLOAD-TRAILER\nx-amz-trailer:x-amz-checksum-crc32"
                                + "\nx-amz-decoded-content-length:5\nx-amz-sdk-checksum-algorithm:CRC32",
                        start
                                + "?uploadId=1\nContent-Length:5\nx-amz-checksum-crc32:AAAAAA==\nContent-Digest:adler=:AAAAAA==:"));
        return seeds;
    }
}
