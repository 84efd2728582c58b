package io.keplerfs.gateway.s3;

import io.keplerfs.gateway.s3.browser.Cors;
import io.keplerfs.gateway.s3.browser.FormUpload;
import io.keplerfs.gateway.s3.browser.WebsiteVisit;
import io.keplerfs.gateway.s3.bucket.AccessSettings;
import io.keplerfs.gateway.s3.bucket.BucketLifecycle;
import io.keplerfs.gateway.s3.bucket.BucketNotifications;
import io.keplerfs.gateway.s3.bucket.BucketVersioning;
import io.keplerfs.gateway.s3.bucket.Buckets;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.multipart.MultipartCompletion;
import io.keplerfs.gateway.s3.multipart.MultipartUploads;
import io.keplerfs.gateway.s3.multipart.PartWrite;
import io.keplerfs.gateway.s3.multipart.UploadListing;
import io.keplerfs.gateway.s3.object.Acls;
import io.keplerfs.gateway.s3.object.ObjectAttributes;
import io.keplerfs.gateway.s3.object.ObjectCopy;
import io.keplerfs.gateway.s3.object.ObjectDeletes;
import io.keplerfs.gateway.s3.object.ObjectListing;
import io.keplerfs.gateway.s3.object.ObjectLock;
import io.keplerfs.gateway.s3.object.ObjectPuts;
import io.keplerfs.gateway.s3.object.ObjectRead;
import io.keplerfs.gateway.s3.object.Tagging;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.Xml;

/** Knows which class serves which operation. */
final class Handlers {
    private Handlers() {}

    static void serve(Call call) {
        switch (call.operation()) {
            // Buckets
            case LIST_BUCKETS -> Buckets.list(call);
            case CREATE_BUCKET -> Buckets.create(call);
            case HEAD_BUCKET -> Buckets.head(call);
            case DELETE_BUCKET -> Buckets.delete(call);
            case GET_BUCKET_LOCATION -> Buckets.location(call);
            case GET_BUCKET_VERSIONING -> BucketVersioning.get(call);
            case PUT_BUCKET_VERSIONING -> BucketVersioning.put(call);

            // Listings
            case LIST_OBJECTS -> new ObjectListing(call).objects();
            case LIST_OBJECTS_V2 -> new ObjectListing(call).objectsV2();
            case LIST_OBJECT_VERSIONS -> new ObjectListing(call).versions();

            // Objects
            case PUT_OBJECT -> ObjectPuts.put(call);
            case COPY_OBJECT -> ObjectCopy.serve(call);
            case GET_OBJECT, HEAD_OBJECT -> ObjectRead.serve(call);
            case GET_OBJECT_ATTRIBUTES -> ObjectAttributes.serve(call);
            case DELETE_OBJECT -> ObjectDeletes.deleteOne(call);
            case DELETE_OBJECTS -> ObjectDeletes.deleteMany(call);

            // Multipart uploads
            case CREATE_MULTIPART_UPLOAD -> MultipartUploads.create(call);
            case UPLOAD_PART -> PartWrite.put(call);
            case UPLOAD_PART_COPY -> PartWrite.copy(call);
            case COMPLETE_MULTIPART_UPLOAD -> MultipartCompletion.serve(call);
            case ABORT_MULTIPART_UPLOAD -> MultipartUploads.abort(call);
            case LIST_PARTS -> MultipartUploads.listParts(call);
            case LIST_MULTIPART_UPLOADS -> new UploadListing(call).answer();

            // Encryption
            case GET_BUCKET_ENCRYPTION -> get(call, BucketDocument.ENCRYPTION);
            case PUT_BUCKET_ENCRYPTION -> Buckets.putEncryption(call);
            case DELETE_BUCKET_ENCRYPTION -> SettingsUpdate.delete(call, BucketDocument.ENCRYPTION);

            // Forms
            case POST_OBJECT -> FormUpload.serve(call);

            // Access
            case GET_BUCKET_ACL -> Acls.getOfBucket(call);
            case PUT_BUCKET_ACL -> Acls.putOfBucket(call);
            case GET_OBJECT_ACL -> Acls.getOfObject(call);
            case PUT_OBJECT_ACL -> Acls.putOfObject(call);
            case GET_BUCKET_POLICY -> get(call, BucketDocument.POLICY);
            case PUT_BUCKET_POLICY -> AccessSettings.putPolicy(call);
            case DELETE_BUCKET_POLICY -> SettingsUpdate.delete(call, BucketDocument.POLICY);
            case GET_BUCKET_POLICY_STATUS -> AccessSettings.policyStatus(call);
            case GET_PUBLIC_ACCESS_BLOCK -> get(call, BucketDocument.PUBLIC_ACCESS_BLOCK);
            case PUT_PUBLIC_ACCESS_BLOCK -> AccessSettings.putPublicAccessBlock(call);
            case DELETE_PUBLIC_ACCESS_BLOCK -> SettingsUpdate.delete(call, BucketDocument.PUBLIC_ACCESS_BLOCK);
            case GET_BUCKET_OWNERSHIP_CONTROLS -> get(call, BucketDocument.OWNERSHIP);
            case PUT_BUCKET_OWNERSHIP_CONTROLS -> AccessSettings.putOwnership(call);
            case DELETE_BUCKET_OWNERSHIP_CONTROLS -> SettingsUpdate.delete(call, BucketDocument.OWNERSHIP);

            // Browsers
            case GET_BUCKET_CORS -> get(call, BucketDocument.CORS);
            case PUT_BUCKET_CORS -> Cors.put(call);
            case DELETE_BUCKET_CORS -> SettingsUpdate.delete(call, BucketDocument.CORS);
            case PREFLIGHT -> Cors.preflight(call);
            case GET_BUCKET_WEBSITE -> get(call, BucketDocument.WEBSITE);
            case PUT_BUCKET_WEBSITE -> WebsiteVisit.configure(call);
            case DELETE_BUCKET_WEBSITE -> SettingsUpdate.delete(call, BucketDocument.WEBSITE);
            case WEBSITE -> WebsiteVisit.serve(call);

            // Tags, locks and lifecycle
            case GET_BUCKET_TAGGING -> get(call, BucketDocument.TAGGING);
            case PUT_BUCKET_TAGGING -> Tagging.putOfBucket(call);
            case DELETE_BUCKET_TAGGING -> SettingsUpdate.delete(call, BucketDocument.TAGGING);
            case GET_OBJECT_TAGGING -> Tagging.get(call);
            case PUT_OBJECT_TAGGING -> Tagging.put(call);
            case DELETE_OBJECT_TAGGING -> Tagging.delete(call);
            case GET_OBJECT_LOCK_CONFIGURATION -> ObjectLock.getConfiguration(call);
            case PUT_OBJECT_LOCK_CONFIGURATION -> ObjectLock.putConfiguration(call);
            case GET_OBJECT_RETENTION -> ObjectLock.getRetention(call);
            case PUT_OBJECT_RETENTION -> ObjectLock.putRetention(call);
            case GET_OBJECT_LEGAL_HOLD -> ObjectLock.getLegalHold(call);
            case PUT_OBJECT_LEGAL_HOLD -> ObjectLock.putLegalHold(call);
            case GET_BUCKET_LIFECYCLE -> BucketLifecycle.get(call);
            case PUT_BUCKET_LIFECYCLE -> BucketLifecycle.put(call);
            case DELETE_BUCKET_LIFECYCLE -> SettingsUpdate.delete(call, BucketDocument.LIFECYCLE);

            // Webhooks
            case GET_BUCKET_NOTIFICATION -> BucketNotifications.get(call);
            case PUT_BUCKET_NOTIFICATION -> BucketNotifications.put(call);

            // What KeplerFS does not have
            case GET_BUCKET_ACCELERATE -> call.answer(Xml.of("AccelerateConfiguration"));
            case GET_BUCKET_LOGGING -> call.answer(Xml.of("BucketLoggingStatus"));
            case GET_BUCKET_REQUEST_PAYMENT ->
                call.answer(Xml.of("RequestPaymentConfiguration").with("Payer", "BucketOwner"));
            case GET_BUCKET_ANALYTICS -> noConfigurations(call, "ListBucketAnalyticsConfigurationResult");
            case GET_BUCKET_INVENTORY -> noConfigurations(call, "ListInventoryConfigurationsResult");
            case GET_BUCKET_METRICS -> noConfigurations(call, "ListMetricsConfigurationsResult");
            case GET_BUCKET_INTELLIGENT_TIERING ->
                noConfigurations(call, "ListBucketIntelligentTieringConfigurationsOutput");
            case GET_BUCKET_REPLICATION ->
                throw S3Error.REPLICATION_CONFIGURATION_NOT_FOUND.because("KeplerFS replicates to no other bucket");
            case GET_OBJECT_TORRENT -> throw S3Error.NO_SUCH_KEY.because("KeplerFS makes no torrents");
        }
    }

    private static void get(Call call, BucketDocument document) {
        call.answer(document.reply(call.bucketInfo().settings()));
    }

    /** With an id the request asks for one configuration, and without for the list of all. */
    private static void noConfigurations(Call call, String list) {
        if (call.request().hasParameter("id")) {
            throw S3Error.NO_SUCH_CONFIGURATION.because("the bucket has no such configuration");
        }
        call.answer(Xml.of(list).with("IsTruncated", false));
    }
}
