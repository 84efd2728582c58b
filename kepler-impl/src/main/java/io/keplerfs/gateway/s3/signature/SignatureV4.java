package io.keplerfs.gateway.s3.signature;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Longs;
import io.keplerfs.access.StoredKey;
import io.keplerfs.base.s3.SigningKey;
import io.keplerfs.gateway.s3.protocol.QueryHeaders;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * AWS Signature Version 4, from the header Authorization, a presigned URL or a POST form.
 *
 * @param scope {@code yyyymmdd/region/s3/aws4_request}. Any region is accepted, because clients sign the one they were told
 * @param time as in {@code x-amz-date}
 * @param texts what the client may have signed
 * @param shown the signature in hexadecimal digits
 */
record SignatureV4(String keyId, String scope, String time, List<String> texts, String shown) implements Signature {
    static final String ALGORITHM = SigningKey.ALGORITHM;

    private static final Duration MAX_LIFETIME = Duration.ofDays(7);
    private static final Pattern HEADER =
            Pattern.compile(ALGORITHM + " +Credential=([^, ]+)[, ]+SignedHeaders=([^, ]+)[, ]+Signature=([^, ]+)");
    private static final Pattern CREDENTIAL = Pattern.compile("([^/]*)/((\\d{8})/[^/]{0,100}/s3/aws4_request)");

    /** The keys of SSE-C stay out of the log. */
    private static final Pattern CUSTOMER_KEY = Pattern.compile("(?i)(customer-key[:=])[^\\n&]*");

    /** Operators set the level of this logger by the name in the manual, so the name does not follow the package. */
    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.s3.SignatureV4");

    static SignatureV4 ofHeader(S3Request request, String authorization, Instant now) {
        Matcher parts = HEADER.matcher(authorization);
        if (!parts.matches()) {
            throw S3Error.AUTHORIZATION_HEADER_MALFORMED.because(
                    "Authorization must be '" + ALGORITHM + " Credential=..., SignedHeaders=..., Signature=...'");
        }
        Instant time = RequestTime.ofHeaders(request, now);
        String payload = request.header(BodyClaims.PAYLOAD_HEADER)
                .orElseThrow(() -> S3Error.INVALID_REQUEST.because("a signed request needs the header "
                        + BodyClaims.PAYLOAD_HEADER + ": the SHA-256 of its body, or " + BodyClaims.UNSIGNED));
        return of(parts.group(1), time, parts.group(3), S3Error.AUTHORIZATION_HEADER_MALFORMED)
                .over(request, parts.group(2), payload);
    }

    static SignatureV4 ofQuery(S3Request request, Instant now) {
        checkAlgorithm(parameter(request, "X-Amz-Algorithm"), S3Error.AUTHORIZATION_QUERY_PARAMETERS);
        Instant time = RequestTime.parse(parameter(request, "X-Amz-Date"), S3Error.AUTHORIZATION_QUERY_PARAMETERS);
        Long seconds = Longs.tryParse(parameter(request, "X-Amz-Expires"));
        if (seconds == null || seconds < 0 || seconds > MAX_LIFETIME.toSeconds()) {
            throw S3Error.AUTHORIZATION_QUERY_PARAMETERS.because(
                    "X-Amz-Expires must be 0 to " + MAX_LIFETIME.toSeconds() + " seconds (7 days)");
        }
        RequestTime.checkLifetime(time, time.plusSeconds(seconds), now);
        String credential = parameter(request, "X-Amz-Credential");
        String payload = request.header(BodyClaims.PAYLOAD_HEADER).orElse(BodyClaims.UNSIGNED);
        return of(
                        credential,
                        time,
                        parameter(request, QueryHeaders.SIGNATURE_V4),
                        S3Error.AUTHORIZATION_QUERY_PARAMETERS)
                .over(request, parameter(request, "X-Amz-SignedHeaders"), payload);
    }

    /** A form signs only its policy, which has its own end. */
    static SignatureV4 ofForm(PostForm form, String policy) {
        checkAlgorithm(form.required("x-amz-algorithm"), S3Error.INVALID_ARGUMENT);
        Instant time = RequestTime.parse(form.required("x-amz-date"));
        return of(form.required("x-amz-credential"), time, form.required("x-amz-signature"), S3Error.INVALID_ARGUMENT)
                .over(List.of(policy));
    }

    private static String parameter(S3Request request, String name) {
        return request.parameter(name)
                .orElseThrow(() ->
                        S3Error.AUTHORIZATION_QUERY_PARAMETERS.because("a presigned URL needs the parameter " + name));
    }

    private static void checkAlgorithm(String algorithm, S3Error malformed) {
        if (!algorithm.equals(ALGORITHM)) {
            throw (algorithm.contains("ECDSA") ? S3Error.NOT_IMPLEMENTED : malformed)
                    .because("the algorithm of the signature must be " + ALGORITHM);
        }
    }

    /** The day must be that of the request, or else a signing key would work for ever. */
    private static SignatureV4 of(String credential, Instant signed, String shown, S3Error malformed) {
        String time = RequestTime.format(signed);
        Matcher parts = CREDENTIAL.matcher(credential);
        if (!parts.matches() || !time.startsWith(parts.group(3))) {
            throw malformed.because(
                    "the credential must be <access key>/" + time.substring(0, 8) + "/<region>/s3/aws4_request");
        }
        return new SignatureV4(parts.group(1), parts.group(2), time, List.of(), shown);
    }

    private SignatureV4 over(S3Request request, String signedHeaders, String payload) {
        List<String> forms = CanonicalRequest.forms(request, signedHeaders, payload);
        if (log.isDebugEnabled()) {
            log.debug(
                    "canonical request of key {}: {}",
                    keyId,
                    CUSTOMER_KEY.matcher(forms.get(0)).replaceAll("$1..."));
        }
        return over(forms.stream()
                .map(form -> SigningKey.stringToSign(time, scope, form))
                .toList());
    }

    private SignatureV4 over(List<String> signedTexts) {
        return new SignatureV4(keyId, scope, time, signedTexts, shown);
    }

    /** @param bytes each character is one byte */
    static String sha256(String bytes) {
        return Hashing.sha256().hashBytes(bytes.getBytes(ISO_8859_1)).toString();
    }

    @Override
    public String stringToSign() {
        return texts.get(0);
    }

    @Override
    public Optional<Requester> verify(StoredKey key, SigningKeyCache cache) {
        return cache.find(key.secret(), scope, signing -> texts.stream().anyMatch(text -> signing.signed(text, shown)))
                .map(signing -> new Requester(
                        Optional.of(key.key()), Optional.of(new ChunkSignatures.Seed(signing, time, shown))));
    }
}
