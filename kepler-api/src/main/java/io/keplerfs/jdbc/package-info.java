/**
 * Uses the application's own database.
 *
 * <p>You need this package when a row and a file must appear together. Start with {@link io.keplerfs.jdbc.KeplerOutbox}.
 * With {@link io.keplerfs.jdbc.JdbcSeeds}, the nodes find each other through the database.
 */
@NullMarked
package io.keplerfs.jdbc;

import org.jspecify.annotations.NullMarked;
