/** The operations of S3 on buckets: settings, listings and lifecycle. */
@NullMarked
package io.keplerfs.gateway.s3.bucket;

import org.jspecify.annotations.NullMarked;
