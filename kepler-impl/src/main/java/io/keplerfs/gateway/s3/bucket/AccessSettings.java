package io.keplerfs.gateway.s3.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import io.keplerfs.base.policy.MalformedPolicyException;
import io.keplerfs.base.policy.Policy;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.base.rules.PublicAccessBlock;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.permission.BucketAccess;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.text.Xml;

/**
 * Serves the policy of a bucket, its public-access block and its ownership. A check against another setting runs inside the change, so
 * that two requests cannot pass each other.
 */
public final class AccessSettings {
    /** The limit of AWS. It also bounds the work for each request to the bucket. */
    private static final int MAX_POLICY_BYTES = 20 << 10;

    private AccessSettings() {}

    public static void putPolicy(Call call) {
        String bucket = call.request().bucket();
        call.body().bytes(bytes -> {
            String text = policyText(bytes);
            boolean isPublic = parse(bucket, text).isPublic();
            call.permissions().checkMayPublish(isPublic);
            SettingsUpdate.apply(
                    call,
                    settings -> {
                        if (isPublic
                                && BucketAccess.of(bucket, settings).block().blocksPolicy()) {
                            throw S3Error.ACCESS_DENIED.because(
                                    "the setting BlockPublicPolicy of the bucket refuses a public policy");
                        }
                        return BucketDocument.POLICY.set(settings, text);
                    },
                    Replies.noContent());
        });
    }

    private static String policyText(byte[] bytes) {
        if (bytes.length > MAX_POLICY_BYTES) {
            throw S3Error.POLICY_TOO_LARGE.because(
                    "the policy has " + bytes.length + " bytes, allowed are " + MAX_POLICY_BYTES);
        } else if (!Utf8.isWellFormed(bytes)) {
            throw S3Error.MALFORMED_POLICY.because("the policy is not UTF-8");
        }
        return new String(bytes, UTF_8);
    }

    private static Policy parse(String bucket, String text) {
        try {
            return Policy.parse(bucket, text);
        } catch (MalformedPolicyException malformed) {
            throw new S3Exception(S3Error.MALFORMED_POLICY, String.valueOf(malformed.getMessage()), malformed);
        }
    }

    public static void policyStatus(Call call) {
        BucketAccess access = BucketAccess.of(call.bucketInfo());
        Policy policy = access.policy();
        call.answer(Xml.of("PolicyStatus")
                .with("IsPublic", policy.isEmpty() ? access.acl().isPublic() : policy.isPublic()));
    }

    public static void putPublicAccessBlock(Call call) {
        SettingsUpdate.put(
                call,
                BucketDocument.PUBLIC_ACCESS_BLOCK,
                sent -> PublicAccessBlock.parse(sent).toXml());
    }

    public static void putOwnership(Call call) {
        call.body().xml(ObjectOwnership.ROOT, sent -> {
            ObjectOwnership ownership = ObjectOwnership.parse(sent);
            SettingsUpdate.apply(
                    call,
                    settings -> {
                        BucketAccess access = BucketAccess.of(call.request().bucket(), settings);
                        access.acl().checkFits(ownership, access.owner());
                        return BucketDocument.OWNERSHIP.set(
                                settings, ownership.toXml().toString());
                    },
                    Replies.ok());
        });
    }
}
