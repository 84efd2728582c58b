package io.keplerfs.files;

import io.keplerfs.KeplerEvent;
import io.keplerfs.register.HybridClock;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/** Makes the parts that all buckets of a node share. The description of the package tells how they work together. */
final class FileServices {
    /** As many as the transfers that the gateway serves at a time. */
    static final int MOST_WORKER_UPLOADS = 64;

    /** One permit per stream that is read on this node's own threads. */
    final Semaphore workerUploadPermits = new Semaphore(MOST_WORKER_UPLOADS);

    final CurrentVersionReader versions;
    final BucketCatalog buckets;
    final ManifestCommitter committer;
    final ConflictStore conflicts;
    final FastWrites fastWrites;
    final RunningUploads uploads;
    final FileWriter writer;
    final FileJoiner joiner;
    final Lister lister;
    final ChangeFeed changes;
    final PartUploadRecords partUploads;
    final Parts parts;
    final FormerClusterFiles formerClusterFiles;

    FileServices(NodeContext node, HybridClock clock, Consumer<KeplerEvent> events) {
        ManifestCatchUp catchUp = new ManifestCatchUp(node);
        SeenVersions seen = new SeenVersions();
        versions = new CurrentVersionReader(node, catchUp, seen);
        buckets = new BucketCatalog(node, versions);
        committer = new ManifestCommitter(node, catchUp);
        conflicts = new ConflictStore(node, versions, committer, events);
        fastWrites = new FastWrites(node, clock, conflicts, seen);
        uploads = new RunningUploads(node, clock);
        writer = new FileWriter(node, versions, buckets, uploads, committer, fastWrites);
        joiner = new FileJoiner(node, versions, buckets, writer);
        lister = new Lister(node, buckets);
        changes = new ChangeFeed(node, buckets, lister);
        partUploads = new PartUploadRecords(node, versions, buckets, committer);
        parts = new Parts(node, partUploads, writer, joiner, lister);
        formerClusterFiles = new FormerClusterFiles(node, clock, committer, fastWrites);
    }
}
