/**
 * Files as one node serves them: puts, gets, deletes, listings, versions, fast writes and conflicts.
 *
 * <p>Every file has a register. The register's newest value is the current version of the file, a {@link io.keplerfs.files.format.Manifest}. It holds the
 * content of a small file. Larger files are stored in chunks, and the manifest lists the ids of these. A list that is too long for
 * the manifest is stored in index chunks. In a bucket that keeps versions, the value is a whole {@link io.keplerfs.files.format.History}.
 *
 * <pre>
 * any call AsyncCalls → CallContext (its deadline) → NodeBudget (the limits, package admission)
 *
 * put      EmbeddedBucket → FilePut.run (the stages in order) → UploadSource (reads a stream), InlineFiles (does it fit into the manifest?)
 *   chunks     → ChunkedPut.run (the stages in order) → RunningUploads.begin → StreamChunker → Upload → ChunkWriter (package replication)
 *   commit     → FileCommitter → FileCommit (lists the stages) → WriteForwarder, or HistoryCommit (applies FileRules)
 *              → ManifestCommitter → Registers.change (package register)
 *   fast       → FastWrites (stores the manifest on this node, commits it later)
 *
 * copy     EmbeddedBucket → FileJoiner → ChunkedPut → Join → Upload → StoredChunkPins (package replication)
 *
 * parts    EmbeddedPartUploads, EmbeddedPartUpload → PartUploadRecords (the state of an upload)
 *   put        → Parts → ChunkedPut
 *   complete   → PartCompletion (the steps in order) → Join
 *   expiry     PartSweep
 *
 * get      EmbeddedBucket → FileGet.run (the stages in order) → CurrentVersionReader → Registers.read → EmbeddedFileSnapshot
 *   stream     → ChunkStream → FileRangeReader → ChunkOffsets (finds the chunk) → ChunkFetcher (package replication)
 *
 * delete   EmbeddedBucket → FileCommitter.delete → the commit of a put (writes a tombstone or a marker)
 *   chunks     AcceptorServer, at each owner of the register → ReleaseTask → ReplacedVersionCleanup → ChunkHandoff.release
 *              → an hour later GarbageCollector (package repair)
 *
 * versions EmbeddedVersions → HistoryReader, VersionLister; HistoryWriter (removals, notes, and pages of older versions)
 *
 * buckets  EmbeddedCluster → BucketChanges (commits, and tells all nodes) → BucketCatalog (the cache of each node)
 *   copies     → BucketRecordCopies (the records on the disk of every member)
 *   delete     → BucketRemoval → later DeletedBucketSweep
 *
 * quotas   FilePut, ChunkedPut → QuotaGuard; EmbeddedQuotas → UsageReports (package usage)
 *
 * changes  EmbeddedBucket → ChangeFeed → Registers.changes (which keys), Registers.readSettled (their versions)
 *
 * merge    FormerClusterFiles (reads the registers of a former cluster) → FastWrites → Registers.change
 *   versions   → HistoryDelivery → HistoryMerge
 * </pre>
 */
@NullMarked
package io.keplerfs.files;

import org.jspecify.annotations.NullMarked;
