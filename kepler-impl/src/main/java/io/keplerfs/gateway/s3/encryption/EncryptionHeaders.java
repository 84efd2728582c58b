package io.keplerfs.gateway.s3.encryption;

import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.base.encryption.WrappingKey.Kind;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.EncryptionRule;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Reads and writes the headers that name the key of an object. */
public final class EncryptionHeaders {
    public static final String ALGORITHM_HEADER = "x-amz-server-side-encryption";
    static final String KEY_ID_HEADER = ALGORITHM_HEADER + "-aws-kms-key-id";
    static final String AES256 = "AES256";
    static final String AWS_KMS = "aws:kms";

    private static final String CUSTOMER = ALGORITHM_HEADER + "-customer-";
    private static final String CUSTOMER_OF_SOURCE = "x-amz-copy-source-server-side-encryption-customer-";
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{43}=");

    private EncryptionHeaders() {}

    /** The key that the client sends for the object of the request. */
    public static Optional<WrappingKey> ofCustomer(S3Request request) {
        return ofCustomer(request, CUSTOMER);
    }

    /** The key that the client sends for the source of a copy. */
    public static Optional<WrappingKey> ofCustomerForSource(S3Request request) {
        return ofCustomer(request, CUSTOMER_OF_SOURCE);
    }

    private static Optional<WrappingKey> ofCustomer(S3Request request, String prefix) {
        String algorithm = request.header(prefix + "algorithm").orElse("");
        String key = request.header(prefix + "key").orElse("");
        String md5 = request.header(prefix + "key-MD5").orElse("");
        if (algorithm.isEmpty() && key.isEmpty() && md5.isEmpty()) {
            return Optional.empty();
        } else if (!request.sender().tls() && !request.sender().isLoopback()) {
            throw S3Error.INVALID_REQUEST.because("a request with a key of the client needs HTTPS");
        } else if (algorithm.isEmpty() || key.isEmpty() || md5.isEmpty()) {
            throw S3Error.INVALID_ARGUMENT.because(
                    "the headers " + prefix + "algorithm, -key and -key-MD5 are needed together");
        } else if (!algorithm.equals(AES256)) {
            throw S3Error.INVALID_ENCRYPTION_ALGORITHM.because(prefix + "algorithm must be " + AES256);
        }
        return Optional.of(new WrappingKey(Kind.CUSTOMER, md5, decode(key, md5, prefix)));
    }

    private static SecretKey decode(String key, String md5, String prefix) {
        if (!KEY.matcher(key).matches()) {
            throw S3Error.INVALID_ARGUMENT.because(prefix + "key must be the base64 of 32 bytes");
        }
        byte[] bytes = Base64.getDecoder().decode(key);
        if (!Base64.getEncoder()
                .encodeToString(ChecksumAlgorithm.MD5.digest(bytes))
                .equals(md5)) {
            throw S3Error.INVALID_ARGUMENT.because(prefix + "key-MD5 is not the MD5 of the key");
        }
        return new SecretKeySpec(bytes, "AES");
    }

    /** Adds the headers that every answer about the object has. */
    static void describe(WrappingKey key, HttpHeaders answer) {
        // Only the headers of SSE-KMS can name another key than the default one.
        boolean hasOwnName = !key.name().isEmpty() && !key.name().equals(EncryptionRule.DEFAULT_KEY);
        switch (key.kind() == Kind.S3 && hasOwnName ? Kind.KMS : key.kind()) {
            case S3 -> answer.set(ALGORITHM_HEADER, AES256);
            case KMS -> answer.set(ALGORITHM_HEADER, AWS_KMS).set(KEY_ID_HEADER, key.name());
            case CUSTOMER -> answer.set(CUSTOMER + "algorithm", AES256).set(CUSTOMER + "key-MD5", key.name());
        }
    }
}
