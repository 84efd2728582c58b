package io.keplerfs.backup.imports;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.admin.BucketImport;
import java.util.EnumMap;
import java.util.Map;

/** Counts what an import does, and tells its listeners, one at a time. Thread-safe. */
final class ImportTally {
    private final BucketImport options;

    @GuardedBy("this")
    private final Map<BucketImport.Outcome, Long> counts = new EnumMap<>(BucketImport.Outcome.class);

    @GuardedBy("this")
    private long copiedBytes;

    @GuardedBy("this")
    private long fetchedBytes;

    @GuardedBy("this")
    private long listed;

    ImportTally(BucketImport options) {
        this.options = options;
    }

    synchronized void listed(int objects) {
        listed += objects;
    }

    synchronized void add(BucketImport.Result result) {
        counts.merge(result.outcome(), 1L, Long::sum);
        copiedBytes += result.sizeBytes();
        options.results().accept(result);
    }

    synchronized void fetched(int bytes) {
        fetchedBytes += bytes;
        options.progress().onProgress(fetchedBytes, -1);
    }

    synchronized BucketImport.Report report() {
        return new BucketImport.Report(counts, copiedBytes, listed);
    }
}
