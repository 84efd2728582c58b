/** One request to the HTTP API: its target, its caller, its answer and its errors. */
@NullMarked
package io.keplerfs.gateway.http.call;

import org.jspecify.annotations.NullMarked;
