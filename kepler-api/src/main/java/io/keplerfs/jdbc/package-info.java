/**
 * Puts that join a transaction of the application's own database.
 *
 * <p>You need this package when a row and a file must appear together. Start with {@link io.keplerfs.jdbc.KeplerOutbox}.
 */
@NullMarked
package io.keplerfs.jdbc;

import org.jspecify.annotations.NullMarked;
