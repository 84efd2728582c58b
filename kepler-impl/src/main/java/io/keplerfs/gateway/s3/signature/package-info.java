/** Finds out who has sent a request, from its signature. */
@NullMarked
package io.keplerfs.gateway.s3.signature;

import org.jspecify.annotations.NullMarked;
