package io.keplerfs.gateway.s3.bucket;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.access.ShownBuckets;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.Invocation;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.encryption.BucketEncryption;
import io.keplerfs.gateway.s3.permission.AccessNotes;
import io.keplerfs.gateway.s3.permission.BucketAccess;
import io.keplerfs.gateway.s3.permission.Permissions;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.protocol.Tags;
import io.keplerfs.gateway.s3.protocol.XmlSchema;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.Xml;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** Creates, describes, lists and deletes buckets. */
public final class Buckets {
    /** The note with the location that the bucket was created with. Clients want to read back what they have sent. */
    private static final String LOCATION = "s3.location";

    private static final String FIRST_REGION = "us-east-1";
    private static final String ARN_HEADER = "x-amz-bucket-arn";

    private static final int MAX_PAGE_SIZE = 10_000;

    private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");
    private static final Pattern NO_HOST_NAME = Pattern.compile("\\.\\.|\\.-|-\\.|^\\d+\\.\\d+\\.\\d+\\.\\d+$");
    private static final Pattern REGION = Pattern.compile("[!-~]{0,128}");

    private Buckets() {}

    public static void create(Call call) {
        S3Request request = call.request();
        checkName(request.bucket());
        BucketSettings asked = AccessNotes.ofNewBucket(
                withLock(request), request, call.requester(), call.context().users());
        call.body().bytes(document -> {
            create(call, document.length == 0 ? asked : configured(asked, configuration(document)));
        });
    }

    /** Some clients give the root another name. */
    private static Xml configuration(byte[] document) {
        return XmlSchema.checked(
                Xml.of("CreateBucketConfiguration", Xml.parse(document).children()));
    }

    /**
     * The store answers with the bucket that has the name, whoever has made it. Creating one's own bucket again succeeds if it is
     * protected as the request asks.
     */
    private static void create(Call call, BucketSettings wanted) {
        call.then(store(call, wanted), bucket -> {
            if (!BucketAccess.ownerOf(bucket.settings()).equals(BucketAccess.ownerOf(wanted))) {
                throw S3Error.BUCKET_ALREADY_EXISTS.because("the bucket exists already, and has another owner");
            } else if (!isProtectedAs(bucket, wanted)) {
                throw S3Error.BUCKET_ALREADY_OWNED_BY_YOU.because(
                        "you own this bucket already, with another ACL or ownership, or without object lock. It keeps its settings");
            }
            Reply reply = Replies.ok();
            reply.headers().set("Location", "/" + bucket.name()).set(ARN_HEADER, arnOf(bucket));
            call.answer(reply);
        });
    }

    private static boolean isProtectedAs(BucketInfo bucket, BucketSettings wanted) {
        return AccessNotes.isSame(bucket, wanted)
                && (bucket.settings().holds() || !wanted.holds())
                && (BucketAccess.of(bucket.name(), wanted).aclsCount()
                        || !BucketAccess.of(bucket).aclsCount());
    }

    private static String arnOf(BucketInfo bucket) {
        return "arn:aws:s3:::" + bucket.name();
    }

    private static CompletableFuture<BucketInfo> store(Call call, BucketSettings settings) {
        return Invocation.of(call, "")
                .once(cluster -> cluster.createBucketAsync(call.request().bucket(), settings))
                .exceptionallyCompose(Failures.on(
                        PreconditionFailedException.class,
                        refused -> existing(call, String.valueOf(refused.getMessage()))));
    }

    /** The store refuses a bucket that exists with fewer protections, and a new one beyond its limit. */
    private static CompletableFuture<BucketInfo> existing(Call call, String refusal) {
        return call.cluster()
                .bucketInfoAsync(call.request().bucket())
                .exceptionallyCompose(Failures.on(
                        NotFoundException.class, missing -> failedFuture(S3Error.TOO_MANY_BUCKETS.because(refusal))));
    }

    private static void checkName(String name) {
        if (!NAME.matcher(name).matches() || NO_HOST_NAME.matcher(name).find()) {
            throw S3Error.INVALID_BUCKET_NAME.because(
                    "the name of a bucket has 3 to 63 of a-z, 0-9, dots and hyphens. Each part between "
                            + "dots begins and ends with a letter or digit, and the name is no IP address");
        }
    }

    private static BucketSettings withLock(S3Request request) {
        return request.header("x-amz-bucket-object-lock-enabled")
                        .filter("true"::equalsIgnoreCase)
                        .isPresent()
                ? BucketSettings.DEFAULTS
                        .withVersioning(BucketSettings.Versioning.ON)
                        .withHolds()
                : BucketSettings.DEFAULTS;
    }

    private static BucketSettings configured(BucketSettings settings, Xml configuration) {
        List<Xml> tags =
                configuration.child("Tags").map(set -> set.children("Tag")).orElse(List.of());
        Xml tagging = Tags.of(Xml.of("Tagging", Xml.of("TagSet", tags)), Tags.MAX_OF_BUCKET)
                .toXml();
        return located(
                tags.isEmpty() ? settings : BucketDocument.TAGGING.set(settings, tagging.toString()), configuration);
    }

    /** Any location is taken, because clients send the region that they were set up with. */
    private static BucketSettings located(BucketSettings settings, Xml configuration) {
        String location = configuration.text("LocationConstraint").orElse("").strip();
        if (!REGION.matcher(location).matches()) {
            throw S3Error.INVALID_ARGUMENT.because("LocationConstraint must be the name of a region");
        }
        return location.isEmpty() ? settings : settings.withNote(LOCATION, location);
    }

    /** S3 names the region us-east-1 by an empty text. */
    public static void location(Call call) {
        String region = regionOf(call.bucketInfo(), call);
        call.answer(Xml.leaf("LocationConstraint", region.equals(FIRST_REGION) ? "" : region));
    }

    public static void head(Call call) {
        Reply reply = Replies.ok();
        reply.headers()
                .set("x-amz-bucket-region", regionOf(call.bucketInfo(), call))
                .set(ARN_HEADER, arnOf(call.bucketInfo()))
                .set("x-amz-access-point-alias", "false");
        call.answer(reply);
    }

    static String regionOf(BucketInfo bucket, Call call) {
        return regionOf(bucket.settings(), call);
    }

    private static String regionOf(BucketSettings settings, Call call) {
        return settings.notes().getOrDefault(LOCATION, call.context().options.region());
    }

    public static void putEncryption(Call call) {
        SettingsUpdate.put(
                call,
                BucketDocument.ENCRYPTION,
                document -> BucketEncryption.checked(document, call.context().encryptionKeys));
    }

    public static void delete(Call call) {
        CompletableFuture<Void> deleted = Invocation.of(call, "")
                .once(cluster -> cluster.deleteBucketAsync(call.request().bucket()))
                .exceptionallyCompose(failure -> failedFuture(
                        CompletionFailures.unwrap(failure) instanceof PreconditionFailedException
                                ? S3Error.BUCKET_NOT_EMPTY.because(
                                        "the bucket has objects, older versions or delete markers")
                                : failure));
        call.then(deleted, done -> call.answer(Replies.noContent()));
    }

    public static void list(Call call) {
        S3Request request = call.request();
        int pageSize = Math.max(1, request.count("max-buckets", MAX_PAGE_SIZE));
        ShownBuckets<Xml> shown = new ShownBuckets<>(
                call.cluster(),
                pageSize,
                bucket -> isWanted(bucket, call) ? Optional.of(describe(bucket, call)) : Optional.empty());
        String prefix = request.parameter("prefix").orElse("");
        String after = request.parameter("continuation-token").orElse("");
        // The buckets that a user owns may have any name.
        call.then(shown.read(List.of(Rights.EVERY_BUCKET), prefix, after), page -> {
            User user = call.requester().user().orElseThrow();
            call.answer(Xml.of("ListAllMyBucketsResult")
                    .with(Xml.of("Owner").with("ID", user.id()).with("DisplayName", user.displayName()))
                    .with(Xml.of("Buckets", page.entries()))
                    .with("ContinuationToken", page.next().orElse(null))
                    .with("Prefix", request.parameter("prefix").orElse(null)));
        });
    }

    private static boolean isWanted(BucketInfo bucket, Call call) {
        S3Request request = call.request();
        return Permissions.isListed(bucket, call.requester())
                && request.parameter("bucket-region")
                        .map(regionOf(bucket, call)::equals)
                        .orElse(true);
    }

    private static Xml describe(BucketInfo bucket, Call call) {
        return Xml.of("Bucket")
                .with("Name", bucket.name())
                .with("CreationDate", bucket.createdAt())
                .with("BucketRegion", regionOf(bucket, call))
                .with("BucketArn", arnOf(bucket));
    }
}
