package io.keplerfs.cli.bench.target;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Signs S3 requests with AWS Signature Version 4, at the cost of one hash and one HMAC each. For one thread. */
public final class SignatureV4 {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final String HMAC = "HmacSHA256";

    private final String keyId;
    private final String secret;
    private final String region;
    private final String tokenHeader;
    private final MessageDigest sha256;
    private final Mac mac;
    private long second = Long.MIN_VALUE;
    private String time = "";
    private String scope = "";

    public SignatureV4(String keyId, String secret, String sessionToken, String region) {
        this.keyId = keyId;
        this.secret = secret;
        this.region = region;
        tokenHeader = sessionToken.isEmpty() ? "" : "x-amz-security-token:" + sessionToken + "\n";
        try {
            sha256 = MessageDigest.getInstance("SHA-256");
            mac = Mac.getInstance(HMAC);
        } catch (GeneralSecurityException impossible) {
            throw new AssertionError("every Java platform has SHA-256 and its HMAC", impossible);
        }
    }

    /**
     * Returns the header lines to send. Path and query must be canonical: encoded, and the parameters sorted.
     *
     * @param copySource empty unless the request is a copy
     */
    public String headers(
            String method, String host, String pathAndQuery, String payloadHash, String copySource, Instant now) {
        if (now.getEpochSecond() != second) {
            deriveKey(now);
        }
        String resource = pathAndQuery.indexOf('?') < 0 ? pathAndQuery + "\n" : pathAndQuery.replace('?', '\n');
        String headers = "x-amz-content-sha256:" + payloadHash + "\n" + copyHeader(copySource) + "x-amz-date:" + time
                + "\n" + tokenHeader;
        String signedNames = "host;x-amz-content-sha256;" + (copySource.isEmpty() ? "" : "x-amz-copy-source;")
                + "x-amz-date" + (tokenHeader.isEmpty() ? "" : ";x-amz-security-token");
        String request =
                method + "\n" + resource + "\nhost:" + host + "\n" + headers + "\n" + signedNames + "\n" + payloadHash;
        String toSign = "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n"
                + HexFormat.of().formatHex(sha256.digest(request.getBytes(UTF_8)));
        return headers.replace("\n", "\r\n") + "Authorization: AWS4-HMAC-SHA256 Credential=" + keyId + "/" + scope
                + ", SignedHeaders=" + signedNames + ", Signature="
                + HexFormat.of().formatHex(mac.doFinal(toSign.getBytes(UTF_8))) + "\r\n";
    }

    static String copyHeader(String copySource) {
        return copySource.isEmpty() ? "" : "x-amz-copy-source:" + copySource + "\n";
    }

    private void deriveKey(Instant now) {
        second = now.getEpochSecond();
        time = TIME.format(now);
        scope = time.substring(0, time.indexOf('T')) + "/" + region + "/s3/aws4_request";
        try {
            mac.init(new SecretKeySpec(("AWS4" + secret).getBytes(UTF_8), HMAC));
            for (String part : scope.split("/")) {
                mac.init(new SecretKeySpec(mac.doFinal(part.getBytes(UTF_8)), HMAC));
            }
        } catch (GeneralSecurityException impossible) {
            throw new AssertionError("an HMAC takes any key", impossible);
        }
    }
}
