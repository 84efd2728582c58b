package io.keplerfs.gateway.s3.encryption;

import io.keplerfs.BucketInfo;
import io.keplerfs.Notes;
import io.keplerfs.base.encryption.FileKey;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.base.rules.BucketRules;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.EncryptionRule;
import io.keplerfs.text.KeyNames;
import java.util.Optional;

/** Chooses the {@link Encryption} of new objects, and opens that of stored ones. Thread-safe. */
public final class EncryptionKeys {
    private final WrappingKeys keys;

    public EncryptionKeys(WrappingKeys keys) {
        this.keys = keys;
    }

    /** Makes a data key, if the request or the bucket asks for encryption. */
    public Encryption forNewObject(S3Request request, BucketInfo bucket) {
        BucketRules rules = BucketRules.of(bucket.settings());
        Optional<WrappingKey> asked = askedBy(request);
        if (rules.blocksCustomerKeys()
                && asked.filter(key -> key.kind() == WrappingKey.Kind.CUSTOMER).isPresent()) {
            throw S3Error.ACCESS_DENIED.because("the encryption setting of the bucket blocks keys of clients");
        }
        return asked.or(() -> byDefault(rules))
                .<Encryption>map(wrapping -> new Encryption.Aes(wrapping, keys.newDataKey()))
                .orElseGet(Encryption.None::new);
    }

    /** Clients take an ETag for the MD5, unless they have been told of SSE-KMS. So a native rule acts as SSE-S3 under its key. */
    private Optional<WrappingKey> byDefault(BucketRules rules) {
        return rules.encryption()
                .map(this::current)
                .map(key -> rules.hasNativeEncryption() ? key.as(WrappingKey.Kind.S3) : key);
    }

    private WrappingKey current(EncryptionRule rule) {
        return keys.current(rule)
                .orElseThrow(
                        () -> rule.isNamed()
                                ? S3Error.KMS_NOT_FOUND.because(
                                        "this node has no key '" + KeyNames.shown(rule.keyName())
                                                + "'. Its operator names the keys in S3_KEY_FILE")
                                : S3Error.NOT_IMPLEMENTED.because(
                                        "the request or the bucket asks for SSE-S3, and this node has no encryption keys. Its operator names them in S3_KEY_FILE"));
    }

    /** Empty if the request leaves the choice to the bucket. */
    private Optional<WrappingKey> askedBy(S3Request request) {
        Optional<WrappingKey> ofCustomer = EncryptionHeaders.ofCustomer(request);
        Optional<String> algorithm = request.header(EncryptionHeaders.ALGORITHM_HEADER);
        Optional<String> keyId = request.header(EncryptionHeaders.KEY_ID_HEADER);
        if (algorithm.isEmpty() && keyId.isEmpty()) {
            return ofCustomer;
        } else if (ofCustomer.isPresent()) {
            throw S3Error.INVALID_ARGUMENT.because(
                    "a request cannot have both a key of the client and " + EncryptionHeaders.ALGORITHM_HEADER);
        }
        return Optional.of(named(algorithm.orElse(""), keyId));
    }

    /** Returns the key of the node that a request or a bucket names, or refuses the name. */
    WrappingKey named(String algorithm, Optional<String> keyId) {
        boolean isNamed = algorithm.equals(EncryptionHeaders.AWS_KMS);
        if (isNamed || (algorithm.equals(EncryptionHeaders.AES256) && keyId.isEmpty())) {
            return current(new EncryptionRule(keyId.orElse(EncryptionRule.DEFAULT_KEY), isNamed));
        }
        throw S3Exception.invalidArgument(
                EncryptionHeaders.ALGORITHM_HEADER,
                algorithm,
                "the encryption must be AES256 without a key id, or aws:kms");
    }

    /**
     * Unwraps the data key of an object or an upload.
     *
     * @param ofCustomer the key that the request brings. It must be there exactly if the object was written with one
     */
    public Encryption open(Notes notes, Optional<WrappingKey> ofCustomer) {
        Optional<WrappedKey> wrapped = WrappedKey.in(notes);
        if (wrapped.filter(WrappedKey::isOfCustomer).isPresent()) {
            WrappingKey brought = ofCustomer.orElseThrow(() -> S3Error.INVALID_REQUEST.because(
                    "the object is encrypted with a key of the client, and the request has none"));
            return wrapped.get()
                    .unwrap(brought)
                    .map(EncryptionKeys::aes)
                    .orElseThrow(() ->
                            S3Error.ACCESS_DENIED.because("the object is encrypted with another key of the client"));
        } else if (ofCustomer.isPresent()) {
            throw S3Error.INVALID_REQUEST.because(
                    "the request has a key of the client, but the object is not encrypted with one");
        }
        return wrapped.map(this::unwrap).orElseGet(Encryption.None::new);
    }

    private Encryption unwrap(WrappedKey wrapped) {
        return aes(keys.unwrap(wrapped)
                .orElseThrow(() -> S3Error.INTERNAL_ERROR.because(keys.reportLack(wrapped.name()))));
    }

    private static Encryption aes(FileKey file) {
        return new Encryption.Aes(file.wrapping(), file.key());
    }

    /** Returns the salt for one attempt to store a part. */
    public String newSalt(Encryption encryption) {
        return encryption instanceof Encryption.Aes ? keys.newSalt() : "";
    }
}
