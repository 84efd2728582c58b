package io.keplerfs.gateway.s3.encryption;

import io.keplerfs.BucketInfo;
import io.keplerfs.Notes;
import io.keplerfs.base.encryption.FileKey;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.base.encryption.WrappingKeys;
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
        BucketEncryption ofBucket = BucketEncryption.of(bucket);
        Optional<WrappingKey> asked = askedBy(request);
        asked.ifPresent(ofBucket::checkAllowed);
        return asked.or(() -> ofBucket.key(this).map(key -> byDefault(key, bucket)))
                .<Encryption>map(wrapping -> new Encryption.Aes(wrapping, keys.newDataKey()))
                .orElseGet(Encryption.None::new);
    }

    /** Clients take an ETag for the MD5, unless they have been told of SSE-KMS. So a native rule acts as SSE-S3 under its key. */
    private static WrappingKey byDefault(WrappingKey key, BucketInfo bucket) {
        return EncryptionRule.isNative(bucket.settings().notes()) ? key.as(WrappingKey.Kind.S3) : key;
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
        if (algorithm.equals(EncryptionHeaders.AES256) && keyId.isEmpty()) {
            return keys.current(new EncryptionRule(EncryptionRule.DEFAULT_KEY, false))
                    .orElseThrow();
        } else if (algorithm.equals(EncryptionHeaders.AWS_KMS)) {
            String name = keyId.orElse(EncryptionRule.DEFAULT_KEY);
            return keys.current(new EncryptionRule(name, true))
                    .orElseThrow(() -> S3Error.KMS_NOT_FOUND.because("this node has no key '" + KeyNames.shown(name)
                            + "'. Its operator names the keys in S3_KEY_FILE"));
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
