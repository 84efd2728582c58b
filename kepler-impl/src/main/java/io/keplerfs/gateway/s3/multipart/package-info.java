/** The multipart uploads of S3. */
@NullMarked
package io.keplerfs.gateway.s3.multipart;

import org.jspecify.annotations.NullMarked;
