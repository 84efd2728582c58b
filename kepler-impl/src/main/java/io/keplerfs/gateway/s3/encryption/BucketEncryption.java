package io.keplerfs.gateway.s3.encryption;

import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.EncryptionRule;
import io.keplerfs.text.S3Notes;
import io.keplerfs.text.Xml;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks the document of PutBucketEncryption. */
public final class BucketEncryption {
    private static final String BY_DEFAULT = "ApplyServerSideEncryptionByDefault";

    private BucketEncryption() {}

    /** Returns the document to store. A key that this node lacks is refused now, and not with each put. */
    public static Xml checked(Xml configuration, EncryptionKeys keys) {
        if (configuration.children().size() != 1) {
            throw S3Error.MALFORMED_XML.because(configuration.name() + " needs exactly one Rule");
        } else if (!List.of("NONE", "SSE-C")
                .containsAll(EncryptionRule.blockedTypes(Map.of(S3Notes.ENCRYPTION, configuration.toString())))) {
            throw S3Error.MALFORMED_XML.because("EncryptionType must be SSE-C or NONE");
        }
        List<Xml> elements = configuration.required("Rule").children().stream()
                .map(element -> element.name().equals(BY_DEFAULT) ? checkedDefault(element, keys) : element)
                .toList();
        // The namespace tells this rule from a native one.
        return Xml.of(configuration.name(), Xml.of("Rule", elements)).withAttribute("xmlns", Xml.NAMESPACE);
    }

    /** Names the default key in a rule for SSE-KMS without a key. */
    private static Xml checkedDefault(Xml byDefault, EncryptionKeys keys) {
        String algorithm = byDefault.required("SSEAlgorithm").text().strip();
        Optional<String> keyId =
                byDefault.text("KMSMasterKeyID").map(String::strip).filter(id -> !id.isEmpty());
        keys.named(algorithm, keyId);
        return keyId.isPresent() || !algorithm.equals(EncryptionHeaders.AWS_KMS)
                ? byDefault
                : Xml.of(BY_DEFAULT).with("SSEAlgorithm", algorithm).with("KMSMasterKeyID", EncryptionRule.DEFAULT_KEY);
    }
}
