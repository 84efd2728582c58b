/** The handlers of the HTTP API, one class for each topic. */
@NullMarked
package io.keplerfs.gateway.http.routes;

import org.jspecify.annotations.NullMarked;
