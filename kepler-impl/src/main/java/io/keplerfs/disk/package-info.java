/**
 * Keeps a node's chunks as files and its metadata in SQLite. It acknowledges a write only when a power cut can no longer undo it.
 *
 * <pre>
 * DiskStore → Chunks → ChunkLocks, Trash
 *                    → ChunkFiles → ChunkFolders, RecentReads, DirectIo, Disk (every step of a durable write)
 *                    → DamagedRows (removes rows that cannot be read)
 *                    → MetadataDatabase
 *           → MetadataDatabase → GroupCommit (the only writer) → SqlTransaction → Tables → SqlConnection
 *                                                              → ManifestJournal (second copy of manifests) → Disk
 *                              → ReadConnectionPool → SqlSnapshot → Tables → SqlConnection
 *           → BackupWriter (copies of meta.db)
 * all:        DataDirectory (paths, lock), FailureLatch (ends the store after an I/O error)
 * node stopped:  OfflineDirectory (reads what is left), DirectoryReset (makes a new member that keeps its chunks)
 * </pre>
 *
 * <p>A chunk is acknowledged after these steps. A crash in between leaves a file that no row names:
 * <ol>
 * <li>{@code ChunkFiles.store} writes the bytes to {@code tmp/} and fsyncs the file
 * <li>it renames the file into {@code chunks/} and fsyncs that directory
 * <li>{@code GroupCommit} commits the row in the state LIVE, as below
 * </ol>
 *
 * <p>A transaction is acknowledged after these steps:
 * <ol>
 * <li>{@code GroupCommit} runs all transactions that are queued, each behind its own savepoint
 * <li>it writes their digests and the number of the group
 * <li>{@code Disk.commit} commits them together, and SQLite fsyncs its write-ahead log
 * <li>{@code ManifestJournal} appends their manifests, without an fsync
 * </ol>
 *
 * <p>{@code docs/formats.md} draws the formats, and so does the class that writes each of them.
 */
@NullMarked
package io.keplerfs.disk;

import org.jspecify.annotations.NullMarked;
