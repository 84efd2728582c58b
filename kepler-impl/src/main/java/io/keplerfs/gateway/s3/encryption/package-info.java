/** What S3 adds to the encryption of files: its headers, keys of the caller, and hidden ETags and checksums. */
@NullMarked
package io.keplerfs.gateway.s3.encryption;

import org.jspecify.annotations.NullMarked;
