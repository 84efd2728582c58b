package io.keplerfs.node;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the metadata of this node to a file. Thread-safe. */
record Backups(Store store) {
    private static final Logger log = LoggerFactory.getLogger(Backups.class);

    /** Starts a backup. Fails with InvalidRequestException for a file that cannot be created, else with UnavailableException. */
    CompletableFuture<MetadataBackup> start(Path file) {
        if (!(store instanceof DiskStore disk)) {
            return CompletableFuture.failedFuture(
                    new UnavailableException("this node does not keep its metadata in a data directory"));
        }
        return disk.backup(file).handle((backup, failure) -> {
            if (backup == null) {
                String why = "the backup failed: " + reason(failure);
                throw new CompletionException(
                        CompletionFailures.unwrap(failure) instanceof IllegalArgumentException
                                ? new InvalidRequestException(why, failure)
                                : new UnavailableException(why, failure));
            }
            log.info("metadata backup written: {}", backup);
            return backup;
        });
    }

    private static String reason(@Nullable Throwable failure) {
        Throwable cause = CompletionFailures.unwrap(failure);
        return cause == null ? "unknown reason" : String.valueOf(cause.getMessage());
    }

    /** Makes a backup and waits until it is durable. */
    MetadataBackup run(Path file) throws IOException {
        try {
            return start(file).join();
        } catch (CompletionException failed) {
            Throwable cause = failed.getCause();
            throw new IOException(cause == null ? failed.getMessage() : cause.getMessage(), cause);
        }
    }
}
