package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.commit.BucketChanges;
import io.keplerfs.files.commit.HistoryWriter;
import io.keplerfs.files.context.RegisterReader;
import io.keplerfs.files.format.History;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.spi.RegisterKey;
import java.util.concurrent.CompletableFuture;

/** Delivers those pending writes of {@link FastWrites} that must replace nothing, because their keys keep versions. Thread-safe. */
public record HistoryDelivery(
        RegisterReader reader, BucketCatalog buckets, BucketChanges bucketChanges, HistoryWriter writer) {

    boolean takes(RegisterKey key, RegisterValue written) {
        return buckets.known(key.bucket()).keepsVersions()
                || History.of(written).provesVersioning();
    }

    CompletableFuture<?> deliver(RemovalDoubt doubt, FastWriteReupload reupload) {
        CompletableFuture<?> safe = History.of(doubt.written()).provesVersioning()
                ? bucketChanges.awaitVersioning(doubt.key().bucket())
                : completedFuture(null);
        return safe.thenCompose(known -> doubt.date().refresh())
                .thenCompose(agreed -> new HistoryMerge(reader, writer, reupload, doubt).run());
    }
}
