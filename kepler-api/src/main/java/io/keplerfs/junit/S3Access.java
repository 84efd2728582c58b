package io.keplerfs.junit;

import io.keplerfs.text.Description;
import java.net.URI;

/**
 * What an S3 client needs to call a {@link KeplerTestCluster}. All values stay the same until the cluster closes.
 *
 * @param endpoint such as {@code http://127.0.0.1:40123}. Buckets are part of the path, which the AWS SDK chooses by itself for such an address
 * @param region the one that the cluster names as its own. Clients may sign with any
 * @param keyId of an access key that may read, write and create all buckets
 * @param secret of that key
 */
public record S3Access(URI endpoint, String region, String keyId, String secret) {
    /** Omits the secret. */
    @Override
    public String toString() {
        return new Description("S3Access")
                .with("endpoint", endpoint)
                .with("region", region)
                .with("keyId", keyId)
                .toString();
    }
}
