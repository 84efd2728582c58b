/**
 * Uses the application's own database.
 *
 * <p>You need this package when a row and a file must appear together. Start with {@link io.keplerfs.jdbc.KeplerOutbox}.
 * With {@link io.keplerfs.jdbc.JdbcSeeds}, the nodes find each other through the database.
 *
 * <p>{@code JdbcSeeds} creates its table only on request, because Flyway refuses a schema that has a table before its
 * first migration. Each recently listed address that does not respond occupies a thread.
 *
 * <p>{@code KeplerOutbox} takes no lock, because databases differ in how they lock, and a lock row for each key would
 * deadlock in MySQL. So of two open transactions with the same key, either may win.
 */
@NullMarked
package io.keplerfs.jdbc;

import org.jspecify.annotations.NullMarked;
