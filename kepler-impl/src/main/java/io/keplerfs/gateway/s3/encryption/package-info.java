/**
 * What S3 adds to the encryption of files: its headers, keys of the caller, and hidden ETags and checksums.
 *
 * <p>rclone deletes an upload whose ETag looks like an MD5 but is not the MD5 of the content. Without an MD5, it misses
 * changes that keep the size. So in a bucket that {@code withEncryption} has encrypted, the ETag of an S3 upload is its
 * MD5, as under SSE-S3. The bucket still reports SSE-KMS, because under SSE-S3 an older node without encryption keys would
 * store the key of each file unprotected. The price is that whoever has the disks can test a guess about a file's
 * content. A client that explicitly asks for SSE-KMS gets an ETag that hides the MD5.
 */
@NullMarked
package io.keplerfs.gateway.s3.encryption;

import org.jspecify.annotations.NullMarked;
