package io.keplerfs.files;

import io.keplerfs.KeplerEvent;
import io.keplerfs.register.HybridClock;
import io.keplerfs.values.NodeId;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;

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
    final HistoryReader historyReader;
    final HistoryWriter historyWriter;
    final BucketChanges bucketChanges;
    final FileWriter writer;
    final FileJoiner joiner;
    final Lister lister;
    final ChangeFeed changes;
    final PartUploadRecords partUploads;
    final Parts parts;
    final FormerClusterFiles formerClusterFiles;

    FileServices(NodeContext node, HybridClock clock, Consumer<KeplerEvent> events, Supplier<Set<NodeId>> peers) {
        ManifestCatchUp catchUp = new ManifestCatchUp(node);
        SeenVersions seen = new SeenVersions();
        historyReader = new HistoryReader(node);
        versions = new CurrentVersionReader(node, catchUp, seen, historyReader);
        buckets = new BucketCatalog(node, versions);
        committer = new ManifestCommitter(node, catchUp);
        conflicts = new ConflictStore(node, versions, committer, events);

        uploads = new RunningUploads(node, clock);
        historyWriter = new HistoryWriter(node, committer, historyReader, uploads);
        bucketChanges = new BucketChanges(node, clock, buckets, committer, peers);
        fastWrites = new FastWrites(
                node, clock, conflicts, seen, new HistoryDelivery(buckets, bucketChanges, historyWriter));
        writer = new FileWriter(node, versions, buckets, uploads, historyWriter, fastWrites);
        joiner = new FileJoiner(node, versions, buckets, writer);
        lister = new Lister(node, buckets, versions);
        changes = new ChangeFeed(node, buckets, lister);
        partUploads = new PartUploadRecords(node, versions, buckets, committer);
        parts = new Parts(node, partUploads, writer, joiner, lister);
        formerClusterFiles = new FormerClusterFiles(node, clock, committer, fastWrites, bucketChanges);
    }
}
