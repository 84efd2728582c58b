package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * How a bucket encrypts new files. Its note {@link S3Notes#ENCRYPTION} has the document of S3's PutBucketEncryption.
 *
 * @param keyName names the key that wraps the data keys
 * @param isNamed true for SSE-KMS, which needs that key. SSE-S3 also works on a node without keys
 */
public record EncryptionRule(String keyName, boolean isNamed) {
    /** The name of the key that every set of keys has. */
    public static final String DEFAULT_KEY = "default";

    public static final Pattern KEY_NAME = Pattern.compile("[!-~]{1,255}");

    private static final String ROOT = "ServerSideEncryptionConfiguration";
    private static final String BY_DEFAULT = "ApplyServerSideEncryptionByDefault";
    private static final String KMS = "aws:kms";

    /** @param notes of a bucket. Empty if it does not encrypt. A document that does not parse asks for the default key */
    public static Optional<EncryptionRule> in(Map<String, String> notes) {
        Optional<Xml> rule = ruleIn(notes);
        if (rule.isEmpty()) {
            return Optional.of(new EncryptionRule(DEFAULT_KEY, false))
                    .filter(inDoubt -> notes.containsKey(S3Notes.ENCRYPTION));
        }
        return rule.get()
                .child(BY_DEFAULT)
                .flatMap(byDefault -> text(byDefault, "SSEAlgorithm")
                        .map(algorithm -> new EncryptionRule(
                                text(byDefault, "KMSMasterKeyID").orElse(DEFAULT_KEY), algorithm.equals(KMS))));
    }

    /** The kinds of encryption that a bucket refuses, such as {@code SSE-C}. */
    public static List<String> blockedTypes(Map<String, String> notes) {
        return blockedIn(notes).stream()
                .flatMap(types -> types.children("EncryptionType").stream())
                .map(type -> type.text().strip())
                .toList();
    }

    /**
     * Whether {@link #note} has made the rule, so that no S3 client knows of SSE-KMS. PutBucketEncryption stores its document with a
     * namespace. Rules that were stored without one count as made here if they have the same form.
     */
    public static boolean isNative(Map<String, String> notes) {
        return in(notes)
                .filter(rule -> rule.isNamed && KEY_NAME.matcher(rule.keyName).matches())
                .flatMap(rule -> note(notes, Optional.of(rule.keyName)))
                .filter(note -> note.equals(notes.get(S3Notes.ENCRYPTION)))
                .isPresent();
    }

    /**
     * Returns the note for a bucket that gets another key, or none. What else S3 has set stays. Empty if no note is needed.
     *
     * @throws IllegalArgumentException if no key can have this name
     */
    public static Optional<String> note(Map<String, String> notes, Optional<String> keyName) {
        String rule = keyName.map(EncryptionRule::byDefault).orElse("")
                + blockedIn(notes).map(Xml::toString).orElse("");
        return rule.isEmpty() ? Optional.empty() : Optional.of(element(ROOT, element("Rule", rule)));
    }

    private static String byDefault(String keyName) {
        if (!KEY_NAME.matcher(keyName).matches()) {
            throw new IllegalArgumentException(
                    "the name of an encryption key needs 1 to 255 ASCII characters without a blank");
        }
        String escaped = keyName.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
        return element(BY_DEFAULT, element("SSEAlgorithm", KMS) + element("KMSMasterKeyID", escaped));
    }

    private static String element(String name, String content) {
        return "<" + name + ">" + content + "</" + name + ">";
    }

    /** Empty if the bucket has no document, or one that does not parse. */
    private static Optional<Xml> ruleIn(Map<String, String> notes) {
        try {
            return Optional.ofNullable(notes.get(S3Notes.ENCRYPTION))
                    .map(document -> Xml.parse(document.getBytes(UTF_8), ROOT).required("Rule"));
        } catch (MalformedXmlException malformed) {
            return Optional.empty();
        }
    }

    private static Optional<Xml> blockedIn(Map<String, String> notes) {
        return ruleIn(notes).flatMap(rule -> rule.child("BlockedEncryptionTypes"));
    }

    private static Optional<String> text(Xml parent, String name) {
        return parent.text(name).map(String::strip).filter(text -> !text.isEmpty());
    }
}
