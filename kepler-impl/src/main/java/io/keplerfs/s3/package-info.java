/**
 * Serves the S3 API of docs/s3.md for any {@link io.keplerfs.KeplerCluster}.
 *
 * <pre>
 * request:   S3Request (what the client sent) → Operation (what it asks for)
 * sender:    Authentication → Signature (V4 over a CanonicalRequest, or V2) → Requester
 * access:    Permissions → Need, BucketAccess (Acl, ObjectOwnership, PublicAccessBlock, Policy), RequestFacts
 * browsers:  Cors → CorsRules, WebsiteVisit → Website
 * body:      BodyClaims → VerifiedBody (AwsChunkedStream, ChunkSignatures, ChecksumAlgorithm) → Checksum
 * form:      FormUpload → FormReader → PostForm → PostPolicy
 * documents: Xml
 * error:     S3Exception → S3Error
 * </pre>
 */
@NullMarked
package io.keplerfs.s3;

import org.jspecify.annotations.NullMarked;
