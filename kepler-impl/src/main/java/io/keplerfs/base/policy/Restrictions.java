package io.keplerfs.base.policy;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Refuses a restriction that can never apply, because its author would believe that it protects something. That concerns the actions that
 * a statement denies, and those that it excepts from what it allows. The lists also have common actions of AWS and MinIO that no
 * operation here has, so that their policies pass.
 */
final class Restrictions {
    private static final List<String> ON_OBJECTS = actions("""
            AbortMultipartUpload BypassGovernanceRetention DeleteObject DeleteObjectTagging DeleteObjectVersion
            DeleteObjectVersionTagging GetObject GetObjectAcl GetObjectAttributes GetObjectLegalHold
            GetObjectRetention GetObjectTagging GetObjectTorrent GetObjectVersion GetObjectVersionAcl
            GetObjectVersionAttributes GetObjectVersionForReplication GetObjectVersionTagging GetObjectVersionTorrent
            InitiateReplication ListMultipartUploadParts ObjectOwnerOverrideToBucketOwner PutObject PutObjectAcl
            PutObjectLegalHold PutObjectRetention PutObjectTagging PutObjectVersionAcl PutObjectVersionTagging
            ReplicateDelete ReplicateObject ReplicateTags RestoreObject
            """);

    /** Each has an action that gets it, and one that puts it. */
    private static final String SETTINGS = """
            AccelerateConfiguration AnalyticsConfiguration BucketAcl BucketCORS BucketLogging BucketNotification
            BucketObjectLockConfiguration BucketOwnershipControls BucketPolicy BucketPublicAccessBlock
            BucketRequestPayment BucketTagging BucketVersioning BucketWebsite EncryptionConfiguration
            IntelligentTieringConfiguration InventoryConfiguration LifecycleConfiguration MetricsConfiguration
            ReplicationConfiguration
            """;

    private static final List<String> ON_BUCKETS = actions(SETTINGS.replaceAll("\\S+", "Get$0 Put$0") + """
            CreateBucket DeleteBucket DeleteBucketPolicy DeleteBucketWebsite ForceDeleteBucket GetBucketLocation
            GetBucketPolicyStatus ListAllMyBuckets ListBucket ListBucketMultipartUploads
            ListBucketVersions ListenBucketNotification
            """);

    private Restrictions() {}

    private static List<String> actions(String names) {
        return Splitter.on(CharMatcher.whitespace()).omitEmptyStrings().splitToList(names).stream()
                .map(name -> "s3:" + name.toLowerCase(Locale.ROOT))
                .toList();
    }

    /** @param action one that the statement names, as it is written */
    static void requireEffect(String bucket, Statement statement, String action) {
        if (statement.allows() != statement.actions().negated()) {
            return;
        }
        Wildcard pattern = Wildcard.of(action.toLowerCase(Locale.ROOT));
        boolean isOnObjects = matchesOne(pattern, ON_OBJECTS.stream());
        boolean isOnBuckets = matchesOne(pattern, ON_BUCKETS.stream());
        if (!isOnObjects && !isOnBuckets) {
            throw new MalformedPolicyException(
                    "'" + action + "' matches no action of S3, so it would restrict nothing");
        } else if (statement.allows() || statement.resources().negated()) {
            return;
        }
        List<Wildcard> resources = statement.resources().named();
        if (!(isOnObjects && resources.stream().anyMatch(resource -> resource.canStartWith(bucket + "/")))
                && !(isOnBuckets && resources.stream().anyMatch(resource -> matchesOne(resource, Stream.of(bucket))))) {
            throw new MalformedPolicyException("the Deny of '" + action + "' applies to none of its resources. Add "
                    + PolicyJson.S3_ARN + bucket + (isOnObjects ? "/*" : ""));
        }
    }

    private static boolean matchesOne(Wildcard pattern, Stream<String> texts) {
        try {
            return texts.anyMatch(text -> pattern.matches(text, new Evaluation(Optional.empty())));
        } catch (Evaluation.TooMuchWorkException undecided) {
            return true;
        }
    }
}
