package io.keplerfs.values;

import io.keplerfs.text.Words;

/**
 * The secrets with which requests go to a {@link Target}. They may change while a node runs: see {@link Target#withCredentials}. An
 * empty text stands for none.
 *
 * @param accessKeyId the id of the access key at an S3 server or another cluster
 * @param secret the secret of that key, or the one that signs the events of a webhook
 * @param sessionToken belongs to temporary credentials of S3
 * @param authorization the value of a webhook's {@code Authorization} header, such as {@code Bearer abc}
 */
public record TargetCredentials(String accessKeyId, String secret, String sessionToken, String authorization) {
    /** @throws IllegalArgumentException if no header can carry a value. The message repeats none */
    public TargetCredentials {
        accessKeyId = Words.trim(accessKeyId);
        secret = Words.trim(secret);
        sessionToken = Words.trim(sessionToken);
        authorization = Words.trim(authorization);
        requireWord("accessKeyId", accessKeyId);
        requireWord("secretAccessKey", accessKeyId.isEmpty() ? "" : secret);
        requireWord("sessionToken", sessionToken);
        if (!authorization.matches("[ -~]*")) {
            throw new IllegalArgumentException("field 'authorization' may have only printable ASCII characters");
        }
    }

    private static void requireWord(String field, String value) {
        if (!value.matches("[!-~]*")) {
            throw new IllegalArgumentException(
                    "field '" + field + "' may have only printable ASCII characters, and no spaces");
        }
    }

    /** An access key without a session token. */
    public static TargetCredentials of(String accessKeyId, String secretAccessKey) {
        return new TargetCredentials(accessKeyId, secretAccessKey, "", "");
    }

    /** Temporary credentials of S3, as AWS STS issues them. */
    public static TargetCredentials temporary(String accessKeyId, String secretAccessKey, String sessionToken) {
        return new TargetCredentials(accessKeyId, secretAccessKey, sessionToken, "");
    }

    /** The secret that signs events, and the value of their {@code Authorization} header. */
    public static TargetCredentials webhook(String secret, String authorization) {
        return new TargetCredentials("", secret, "", authorization);
    }

    /** Omits all values. */
    @Override
    public String toString() {
        return "TargetCredentials[hidden]";
    }
}
