/** The keys and the stored format of encrypted files, for the files of a node and for the S3 endpoint. */
@NullMarked
package io.keplerfs.base.encryption;

import org.jspecify.annotations.NullMarked;
