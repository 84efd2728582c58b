/** What the S3 endpoint shares with mirrors, imports and webhooks: signatures and the names of files. */
@NullMarked
package io.keplerfs.base.s3;

import org.jspecify.annotations.NullMarked;
