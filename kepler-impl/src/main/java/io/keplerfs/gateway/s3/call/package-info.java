/** One request to the S3 endpoint while a handler serves it. */
@NullMarked
package io.keplerfs.gateway.s3.call;

import org.jspecify.annotations.NullMarked;
