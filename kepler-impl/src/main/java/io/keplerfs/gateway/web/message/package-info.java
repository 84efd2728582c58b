/** The parts of HTTP requests and responses, apart from any connection. */
@NullMarked
package io.keplerfs.gateway.web.message;

import org.jspecify.annotations.NullMarked;
