/** What the S3 endpoint shares with mirrors, imports and webhooks: signatures, the names of files, and the default retention. */
@NullMarked
package io.keplerfs.base.s3;

import org.jspecify.annotations.NullMarked;
