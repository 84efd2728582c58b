/**
 * Keeps a node's chunks as files and its metadata in a commit log and SQLite.
 * It acknowledges a write only when a power cut can no longer undo it.
 *
 * <pre>
 * DiskStore → Chunks → ChunkLocks, Trash
 *                    → ChunkFiles → ChunkFolders, RecentReads, RecentWrites, DirectIo, Disk (every step of a durable write)
 *                    → or ExternalChunks → WatchedStorage (the ChunkStorage of the application), StorageClaim
 *                    → DamagedRows (removes rows that cannot be read)
 *                    → MetadataDatabase
 *           → ChunkCompressor → Chunks, ChunkFiles → CompressedChunk (the format)
 *           → MetadataDatabase → GroupCommit (the only writer) → WriteConnection
 *                              → WriteConnection (the open transaction) → SqlTransaction → Tables → SqlConnection → LogBatch
 *                                                                       → CommitLog → Disk, SpareFile
 *                                                                       → LogReplay (at a start, and to undo) → LogFile
 *                              → ReadConnectionPool → SqlTransaction → Tables → LoggedValues → OpenSegments
 *                              → RegisterQueries (one register, without the writer) → RegisterCache → RingCache
 *                              → Checkpointer (makes meta.db durable) → LogCleaner (returns the space of the log)
 *                              → ValueRepair (restores damaged rows, converts old ones) → LogFile, OldJournal
 *           → BackupWriter (copies of meta.db)
 * tables:     SqlTransaction is ChunkTable, ReferenceTable, QueueTable and PeerTable. Tables has those with a state
 * all:        DataDirectory (paths, lock), FailureLatch (ends the store after an I/O error),
 *             WatchedDisk (tells every lack of room in one way), StartReserve (room for a start on a full disk)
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
 * <li>{@code GroupCommit} runs all transactions that are queued, inside one SQLite transaction that stays open
 * <li>{@code LogBatch} collects their statements and values
 * <li>{@code CommitLog} appends them and calls fdatasync. SQLite commits and syncs seconds later
 * </ol>
 *
 * <p>{@code docs/internals/formats.md} draws the formats, and so does the class that writes each of them.
 */
@NullMarked
package io.keplerfs.backend.disk;

import org.jspecify.annotations.NullMarked;
