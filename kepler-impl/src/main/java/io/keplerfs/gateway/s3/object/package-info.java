/** The operations of S3 on objects: reads, puts, copies, deletes, tags and locks. */
@NullMarked
package io.keplerfs.gateway.s3.object;

import org.jspecify.annotations.NullMarked;
