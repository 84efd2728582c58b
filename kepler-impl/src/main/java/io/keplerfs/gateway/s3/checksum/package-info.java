/** Checks the body of a request against the checksums that its sender claims. */
@NullMarked
package io.keplerfs.gateway.s3.checksum;

import org.jspecify.annotations.NullMarked;
