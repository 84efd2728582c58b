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
 *                                                                     → Wiper (overwrites deleted data) → SqlitePages
 *                              → ValueRepair (restores damaged rows, converts old ones) → LogFile, OldJournal
 *           → BackupWriter (copies of meta.db)
 * tables:     SqlTransaction is ChunkTable, ReferenceTable, QueueTable and PeerTable. Tables has those with a state
 * migration:  what a start converts in the directory of an earlier release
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
 * <p>{@code docs/internals/formats.md} names the classes that draw the formats.
 *
 * <h2>The commit log</h2>
 *
 * <p>A synced SQLite commit and a separate journal for rebuilds would write each small file three times. One log does
 * both jobs: values stay in it, as in WiscKey and Bitcask, and rows point to them. In return, a value above 512 bytes
 * is on each owner only once, the scans of a busy node run one at a time, and deletes need space in the log. The log
 * records deterministic SQL statements, so a new table needs no code for it.
 *
 * <p>The writer pads the log with zeros instead of recycling segments. A growing store has none to recycle, and old
 * entries would look like later transactions. It does not wait for larger groups of transactions, because busy clients
 * fill them anyway, and a wait slows everybody else down.
 *
 * <ul>
 *   <li>SQLite still syncs at checkpoints, because no replay repairs a damaged file.
 *   <li>Only the last group can be torn, because each begins after the sync of the one before. So a start refuses a
 *       damaged group if it finds a later group, or anything but zeros behind the group's commit entry.
 *   <li>A start reads the end of each segment, to notice a lost one. A segment that was truncated exactly behind a
 *       group is noticed only when a lost value is read or checked.
 * </ul>
 *
 * <h2>Caches</h2>
 *
 * <p>A read that misses the cache of registers goes to a reader thread, so a disk that hangs blocks no caller beyond
 * its timeout. The writer changes SQLite in each transaction. Writing the rows to SQLite later would save little CPU,
 * because SQLite must still insert each one. It would also acknowledge a write before SQLite has found its row damaged.
 *
 * <p>Fresh pages of the page cache cost most of the CPU of a large put. So on Linux, chunks of 256 KiB or more use
 * {@code O_DIRECT}. The fourth recent read of a chunk fills the cache, so popular files come from memory. The buffers
 * come from {@code BufferPool}, because Netty's pool would leak one that nobody releases.
 *
 * <p>Applications often read a file soon after its put, which {@code RecentWrites} notices. The first read of a new
 * chunk of 256 KiB to 2 MiB earns four times its size as credit, up to 128 MiB. Chunks of these sizes are written
 * through the cache while the credit lasts, and are synced like all others. Repair, compression and the scrub earn no
 * credit, and the scrub reads these chunks from the disk. So bulk writes add at most 128 MiB of them to the cache after
 * the last read ({@code PageCacheIT}, {@code RecentWritesTest}). A mirror counts as a client, so new files of these
 * sizes in a mirrored bucket always use the cache. A get with {@code withVerifySha256()} does not count. The price is
 * about 6 % more CPU for a cached put of 1 MB.
 */
@NullMarked
package io.keplerfs.backend.disk;

import org.jspecify.annotations.NullMarked;
