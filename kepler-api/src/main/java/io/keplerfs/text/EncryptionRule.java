package io.keplerfs.text;

import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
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

    private static final Pattern ALGORITHM = Pattern.compile("<SSEAlgorithm\\b[^>]*>([^<]*)<");
    private static final Pattern KEY_ID = Pattern.compile("<KMSMasterKeyID\\b[^>]*>([^<]*)<");
    private static final Pattern BLOCKED = Pattern.compile("(?s)<BlockedEncryptionTypes\\b.*</BlockedEncryptionTypes>");
    private static final String KMS = "aws:kms";

    /** @param notes of a bucket. Empty if it does not encrypt */
    public static Optional<EncryptionRule> in(Map<String, String> notes) {
        String document = notes.get(S3Notes.ENCRYPTION);
        return document == null
                ? Optional.empty()
                : text(ALGORITHM, document)
                        .map(algorithm ->
                                new EncryptionRule(text(KEY_ID, document).orElse(DEFAULT_KEY), algorithm.equals(KMS)));
    }

    /**
     * Whether {@link #note} has made the rule, so that no S3 client knows of SSE-KMS. PutBucketEncryption stores its document with a
     * namespace. Release 9536aa84 did not, so its rules count as made here if they have the same form.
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
        Matcher blocked = BLOCKED.matcher(notes.getOrDefault(S3Notes.ENCRYPTION, ""));
        String rule = keyName.map(EncryptionRule::byDefault).orElse("") + (blocked.find() ? blocked.group() : "");
        return rule.isEmpty()
                ? Optional.empty()
                : Optional.of(element("ServerSideEncryptionConfiguration", element("Rule", rule)));
    }

    private static String byDefault(String keyName) {
        if (!KEY_NAME.matcher(keyName).matches()) {
            throw new IllegalArgumentException(
                    "the name of an encryption key needs 1 to 255 ASCII characters without a blank");
        }
        String escaped = keyName.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
        return element(
                "ApplyServerSideEncryptionByDefault",
                element("SSEAlgorithm", KMS) + element("KMSMasterKeyID", escaped));
    }

    private static String element(String name, String content) {
        return "<" + name + ">" + content + "</" + name + ">";
    }

    /** The S3 endpoint writes line breaks and tabs as numbers. No value has one inside. */
    private static Optional<String> text(Pattern element, String document) {
        Matcher found = element.matcher(document);
        return Optional.of(found.find() ? found.group(1) : "")
                .map(text -> text.replaceAll("&#x\\p{XDigit}+;", "")
                        .replace("&lt;", "<")
                        .replace("&gt;", ">")
                        .replace("&quot;", "\"")
                        .replace("&amp;", "&")
                        .strip())
                .filter(text -> !text.isEmpty());
    }
}
