/** Judges what has expired, by the expiry rules of a bucket or by its lifecycle rules of S3. Nothing here deletes. */
@NullMarked
package io.keplerfs.base.expiry;

import org.jspecify.annotations.NullMarked;
