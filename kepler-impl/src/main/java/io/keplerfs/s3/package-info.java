/**
 * Serves the S3 API of docs/s3.md for any {@link io.keplerfs.KeplerCluster}.
 *
 * <pre>
 * request:   S3Request (what the client sent) → Operation (what it asks for)
 * documents: Xml
 * error:     S3Exception → S3Error
 * </pre>
 */
@NullMarked
package io.keplerfs.s3;

import org.jspecify.annotations.NullMarked;
