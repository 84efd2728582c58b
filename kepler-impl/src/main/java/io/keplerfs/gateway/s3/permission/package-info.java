/** Decides whether a request is allowed, from rights, ACLs and the policy of the bucket. */
@NullMarked
package io.keplerfs.gateway.s3.permission;

import org.jspecify.annotations.NullMarked;
