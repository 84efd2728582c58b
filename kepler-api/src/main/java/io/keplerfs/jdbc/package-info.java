/**
 * Uses the application's own database.
 *
 * <p>You need this package when rows and files must agree. An {@link io.keplerfs.jdbc.UploadSweeper} removes the files that no row names,
 * and a {@link io.keplerfs.jdbc.KeplerOutbox} writes a file with a commit.
 * With {@link io.keplerfs.jdbc.JdbcSeeds}, the nodes find each other through the database.
 *
 * <p>{@code JdbcSeeds} creates its table only on request, because Flyway refuses a schema that has a table before its
 * first migration. Each recently listed address that does not respond occupies a thread.
 *
 * <p>{@code UploadSweeper} asks the database, because no callback of a transaction can know which keys the rows have: a lost update, a
 * cascade or a restore changes them unseen. The price is that an unused file stays for days. {@code SweepSchedule} decides when an instance
 * sweeps, {@code SweepTurns} keeps the others out, {@code Sweep} compares, {@code StoredKeys} keeps the ledger, and {@code UploadTrash} moves files. The trash is a bucket of its
 * own, because policies, links and access keys end at a bucket, and because versioning cannot be turned off again.
 *
 * <p>The uploads of {@code KeplerOutbox} do not expire, because only its table tells a committed one from one that was rolled back.
 * The price is that the latter stay until an outbox of that table runs.
 */
@NullMarked
package io.keplerfs.jdbc;

import org.jspecify.annotations.NullMarked;
