package io.keplerfs.cli.processes;

import java.net.URI;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3BaseClientBuilder;

/** The S3 port of one node, with a key that may create buckets. */
record S3Endpoint(URI url, String keyId, String secret) {
    /** Points a client of the AWS SDK at this port. It repeats no call, because a retry would hide a failure. */
    <B extends S3BaseClientBuilder<B, ?>> B configure(B builder) {
        return builder.endpointOverride(url)
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(keyId, secret)))
                .overrideConfiguration(calls -> calls.retryStrategy(AwsRetryStrategy.doNotRetry()));
    }
}
