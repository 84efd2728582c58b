/** Encrypts and decrypts objects with the keys of the server or of the caller. */
@NullMarked
package io.keplerfs.gateway.s3.encryption;

import org.jspecify.annotations.NullMarked;
