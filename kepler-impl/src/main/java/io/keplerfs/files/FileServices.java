package io.keplerfs.files;

import io.keplerfs.KeplerEvent;
import io.keplerfs.register.HybridClock;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * The parts that all buckets of a node share.
 *
 * @param versions reads the current version of a file
 * @param buckets finds buckets
 * @param writer puts and deletes files
 * @param joiner copies and joins files
 * @param partUploads keeps the state of uploads in parts
 * @param parts stores their parts
 * @param partSweep cleans up after them
 * @param lister lists files
 * @param uploads tracks the uploads that this node coordinates
 * @param committer makes a manifest the newest version
 * @param fastWrites stores fast writes and delivers them later
 * @param uploadNeedCheck decides whether an upload is still needed
 * @param versionChunks lists the chunks of a version
 * @param workerUploadPermits one permit per stream that is read on this node's own threads
 * @param conflicts stores the losing versions of conflicts
 * @param formerClusterFiles hands over the files of a cluster that has joined this one
 */
record FileServices(
        CurrentVersionReader versions,
        BucketCatalog buckets,
        FileWriter writer,
        FileJoiner joiner,
        PartUploadRecords partUploads,
        Parts parts,
        PartSweep partSweep,
        Lister lister,
        RunningUploads uploads,
        ManifestCommitter committer,
        FastWrites fastWrites,
        RegisterUploadNeedCheck uploadNeedCheck,
        ManifestVersionChunks versionChunks,
        Semaphore workerUploadPermits,
        ConflictStore conflicts,
        FormerClusterFiles formerClusterFiles) {
    /** As many as the transfers that the gateway serves at a time. */
    static final int MOST_WORKER_UPLOADS = 64;

    static FileServices of(NodeContext node, HybridClock clock, Consumer<KeplerEvent> events) {
        ManifestCatchUp manifestCatchUp = new ManifestCatchUp(node);
        SeenVersions seenVersions = new SeenVersions();
        CurrentVersionReader versions = new CurrentVersionReader(node, manifestCatchUp, seenVersions);
        BucketCatalog buckets = new BucketCatalog(node, versions);
        ManifestCommitter committer = new ManifestCommitter(node, manifestCatchUp);
        ConflictStore conflicts = new ConflictStore(node, versions, committer, events);
        FastWrites fastWrites = new FastWrites(node, clock, conflicts, seenVersions);
        RunningUploads uploads = new RunningUploads(node, clock);
        RegisterUploadNeedCheck uploadNeedCheck = new RegisterUploadNeedCheck(node, buckets, conflicts, uploads);
        FileWriter writer = new FileWriter(node, versions, buckets, uploads, committer, fastWrites);
        FileJoiner joiner = new FileJoiner(node, versions, buckets, writer);
        Lister lister = new Lister(node, buckets);
        PartUploadRecords partUploads = new PartUploadRecords(node, versions, buckets, committer);
        Parts parts = new Parts(node, partUploads, writer, joiner, lister);
        return new FileServices(
                versions,
                buckets,
                writer,
                joiner,
                partUploads,
                parts,
                new PartSweep(node, partUploads, parts),
                lister,
                uploads,
                committer,
                fastWrites,
                uploadNeedCheck,
                new ManifestVersionChunks(node),
                new Semaphore(MOST_WORKER_UPLOADS),
                conflicts,
                new FormerClusterFiles(node, clock, committer, fastWrites));
    }

    /** Starts the work on pending writes and conflicts of earlier runs. Called once, on the loop. */
    void start() {

        fastWrites.start();
        conflicts.start();
        partSweep.start();
        formerClusterFiles.start();
    }
}
