package io.keplerfs.gateway.s3.encryption;

import io.keplerfs.BucketInfo;
import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.base.wire.Xml;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.EncryptionRule;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * How a bucket encrypts the objects whose requests do not say it.
 *
 * @param algorithm empty if it does not encrypt them
 * @param blocksCustomerKeys whether it refuses new objects with SSE-C
 */
public record BucketEncryption(Optional<String> algorithm, Optional<String> keyId, boolean blocksCustomerKeys) {
    private static final BucketEncryption NONE = new BucketEncryption(Optional.empty(), Optional.empty(), false);
    private static final Function<BucketInfo, Optional<BucketEncryption>> READER =
            BucketDocument.ENCRYPTION.reader(BucketEncryption::parse);

    static BucketEncryption of(BucketInfo bucket) {
        return READER.apply(bucket).orElse(NONE);
    }

    public static BucketEncryption parse(Xml configuration) {
        if (configuration.children().size() != 1) {
            throw S3Error.MALFORMED_XML.because(configuration.name() + " needs exactly one Rule");
        }
        Xml rule = configuration.required("Rule");
        Optional<Xml> byDefault = rule.child("ApplyServerSideEncryptionByDefault");
        List<String> blocked = rule.child("BlockedEncryptionTypes").stream()
                .flatMap(types -> types.children("EncryptionType").stream())
                .map(type -> type.text().strip())
                .toList();
        if (!List.of("NONE", "SSE-C").containsAll(blocked)) {
            throw S3Error.MALFORMED_XML.because("EncryptionType must be SSE-C or NONE");
        }
        return new BucketEncryption(
                byDefault.map(element -> element.required("SSEAlgorithm").text().strip()),
                byDefault
                        .flatMap(element -> element.text("KMSMasterKeyID"))
                        .map(String::strip)
                        .filter(id -> !id.isEmpty()),
                blocked.contains("SSE-C"));
    }

    /** Names the default key in a rule for SSE-KMS without a key. Nodes of release eb7be69e refuse each put under such a rule. */
    public static Xml withKeyId(Xml configuration) {
        BucketEncryption given = parse(configuration);
        if (given.keyId.isPresent() || !given.algorithm.equals(Optional.of(EncryptionHeaders.AWS_KMS))) {
            return configuration;
        }
        Xml byDefault = Xml.of("ApplyServerSideEncryptionByDefault")
                .with("SSEAlgorithm", EncryptionHeaders.AWS_KMS)
                .with("KMSMasterKeyID", EncryptionRule.DEFAULT_KEY);
        Xml rule = Xml.of("Rule");
        for (Xml element : configuration.required("Rule").children()) {
            rule = rule.with(element.name().equals(byDefault.name()) ? byDefault : element);
        }
        return Xml.of(configuration.name()).with(rule);
    }

    public Optional<WrappingKey> key(EncryptionKeys keys) {
        return algorithm.map(name -> keys.named(name, keyId));
    }

    void checkAllowed(WrappingKey asked) {
        if (blocksCustomerKeys && asked.kind() == WrappingKey.Kind.CUSTOMER) {
            throw S3Error.ACCESS_DENIED.because("the encryption setting of the bucket blocks keys of clients");
        }
    }
}
