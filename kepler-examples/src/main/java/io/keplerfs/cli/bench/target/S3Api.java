package io.keplerfs.cli.bench.target;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Consistency;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The requests of S3, with the bucket in the path. Without a key they are anonymous. */
final class S3Api implements HttpApi {
    private static final String DEFAULT_REGION = "us-east-1";

    /** With a signed payload, client and server would hash every byte. The native API does not ask for that either. */
    private static final String PAYLOAD_HASH = "UNSIGNED-PAYLOAD";

    private final String bucket;
    private final String region;
    private final Optional<SignatureV4> signature;

    /** Takes key and region from the variables that the tools of AWS read. */
    S3Api(String bucket, Map<String, String> variables) {
        this.bucket = bucket;
        this.region = variables.getOrDefault("AWS_REGION", DEFAULT_REGION);
        String keyId = variables.getOrDefault("AWS_ACCESS_KEY_ID", "");
        String secret = variables.getOrDefault("AWS_SECRET_ACCESS_KEY", "");
        if (keyId.isEmpty() != secret.isEmpty()) {
            throw new IllegalArgumentException("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY work only together");
        }
        String sessionToken = variables.getOrDefault("AWS_SESSION_TOKEN", "");
        this.signature =
                keyId.isEmpty() ? Optional.empty() : Optional.of(new SignatureV4(keyId, secret, sessionToken, region));
    }

    @Override
    public String bucketPath() {
        return "/" + bucket;
    }

    @Override
    public String bucketSettings() {
        return region.equals(DEFAULT_REGION)
                ? ""
                : "<CreateBucketConfiguration><LocationConstraint>" + region
                        + "</LocationConstraint></CreateBucketConfiguration>";
    }

    @Override
    public String filePath(String key, Consistency consistency) {
        return "/" + bucket + "/" + key;
    }

    @Override
    public Copy copy(String from, String to) {
        return new Copy("PUT", filePath(to, Consistency.QUORUM), "", filePath(from, Consistency.QUORUM));
    }

    @Override
    public BulkDelete bulkDelete(List<String> keys) {
        String body = "<Delete><Object><Key>" + String.join("</Key></Object><Object><Key>", keys)
                + "</Key></Object></Delete>";
        try {
            String md5 = Base64.getEncoder()
                    .encodeToString(MessageDigest.getInstance("MD5").digest(body.getBytes(UTF_8)));
            return new BulkDelete(
                    "/" + bucket + "?delete=", "Content-Type: application/xml\r\nContent-MD5: " + md5 + "\r\n", body);
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("DeleteObjects needs MD5, which this Java lacks", missing);
        }
    }

    @Override
    public int countDeleted(String body) {
        return HttpApi.between(body, "<Deleted>", '<').size();
    }

    @Override
    public String listPath(String prefix, String next, Consistency consistency) {
        return "/" + bucket + "?" + (next.isEmpty() ? "" : "continuation-token=" + HttpApi.encode(next) + "&")
                + "list-type=2&max-keys=1000&prefix=" + HttpApi.encode(prefix);
    }

    @Override
    public Client.Page parsePage(String body) {
        String next = String.join("", HttpApi.between(body, "<NextContinuationToken>", '<'));
        return new Client.Page(
                HttpApi.between(body, "<Key>", '<'),
                next.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&"));
    }

    @Override
    public String authenticate(String method, String host, String pathAndQuery, String copySource) {
        return signature.isEmpty()
                ? SignatureV4.copyHeader(copySource).replace("\n", "\r\n")
                : signature.get().headers(method, host, pathAndQuery, PAYLOAD_HASH, copySource, Instant.now());
    }
}
