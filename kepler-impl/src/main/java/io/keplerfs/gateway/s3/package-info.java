/**
 * Serves the S3 API of docs/reference/s3.md for any {@link io.keplerfs.KeplerCluster}.
 *
 * <pre>
 * request:   S3Gateway → S3Exchange → S3Dispatcher (S3Request, Router → Operation, Authentication, bucket, Permissions)
 *            → Handlers → the class of the topic, with a Call
 * sender:    Authentication → Signature (V4 over a CanonicalRequest, or V2) → Requester
 * access:    Permissions → Need, BucketAccess (Acl, base.rules), RequestFacts
 * browsers:  Cors → CorsRules, WebsiteVisit → Website
 * body:      RequestBody → BodyClaims → VerifiedBody (AwsChunkedStream, ChunkSignatures, ChecksumAlgorithm) → Checksum
 * form:      FormUpload → FormReader → PostForm → PostPolicy
 * buckets:   Buckets, BucketVersioning, ObjectListing;  SettingsUpdate → BucketDocument (all settings that are documents)
 * read:      ObjectName → ObjectRead (ObjectConditions, ObjectPart), ObjectAttributes
 * write:     ObjectPuts, ObjectCopy (CopySource) → NewObject (ObjectHeaders, ObjectNote), Writes;  ObjectDeletes
 * multipart: MultipartUploads, PartWrite (PartTag), MultipartCompletion (ChosenParts), UploadListing
 * cipher:    EncryptionKeys (EncryptionHeaders, BucketEncryption) → Encryption → base.encryption
 * lock:      ObjectLock (Retention) → the Hold of a version, which the store enforces
 * lifecycle: BucketLifecycle → base.expiry. The rules are applied by files.expiry
 * answer:    Call.answer → Replies, Xml;  SlowAnswer for long work;  RequestLog counts it
 * error:     S3Exception → S3Error;  Failures translates those of the store, after RepeatedWrite has tried again
 * </pre>
 *
 * <p>The endpoint is a client of the public API. Such a layer cannot make a condition or an object lock atomic, so the
 * store itself has versions, notes and retentions. The other settings of S3 are kept in notes, and the Java and HTTP
 * APIs ignore most of them.
 *
 * <p>Signature V4 is implemented here, because the SDKs sign and do not verify. A URL with Signature V2 is refused if
 * it has a sub-resource that V2 does not sign. Only the owner of a bucket, or a key with {@code read}, {@code write}
 * and {@code buckets}, may manage it, because a policy would let an access key raise its own permissions.
 */
@NullMarked
package io.keplerfs.gateway.s3;

import org.jspecify.annotations.NullMarked;
