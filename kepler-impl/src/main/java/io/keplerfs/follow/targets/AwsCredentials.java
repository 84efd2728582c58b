package io.keplerfs.follow.targets;

import io.keplerfs.values.TargetCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;

/**
 * Asks the default provider of the AWS SDK, which caches credentials and renews them before they expire. The SDK is optional, so only a
 * target that asks for it may load this class. Thread-safe.
 */
final class AwsCredentials implements AutoCloseable {
    /** The application may close the instance that the SDK shares. */
    private final DefaultCredentialsProvider provider =
            DefaultCredentialsProvider.builder().build();

    /** May block, and throws the unchecked exceptions of the SDK. */
    TargetCredentials current() {
        var found = provider.resolveCredentials();
        String token = found instanceof AwsSessionCredentials session ? session.sessionToken() : "";
        return TargetCredentials.temporary(found.accessKeyId(), found.secretAccessKey(), token);
    }

    @Override
    public void close() {
        provider.close();
    }
}
