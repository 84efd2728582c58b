/**
 * The JSON answers of the HTTP API. Each shape is one {@link io.keplerfs.base.wire.Codec}, which the gateway writes with and the client
 * reads with. So the two cannot drift apart.
 */
@NullMarked
package io.keplerfs.json;

import org.jspecify.annotations.NullMarked;
