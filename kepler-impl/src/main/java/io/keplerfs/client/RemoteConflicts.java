package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;
import static io.keplerfs.json.FileJson.UNFILTERED;

import io.keplerfs.Bucket;
import io.keplerfs.ConflictPage;
import io.keplerfs.Conflicts;
import io.keplerfs.Consistency;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.ListOptions;
import io.keplerfs.Waiting;
import io.keplerfs.values.VersionId;
import java.util.concurrent.CompletableFuture;

/** Lists, reads and drops the conflicts of one bucket over HTTP. Thread-safe. */
record RemoteConflicts(Bucket bucket, RequestFactory requests, GatewayClient client)
        implements Conflicts, Waiting.Direct<Conflicts> {
    @Override
    public Conflicts direct() {
        return new RemoteConflicts(bucket, requests, client.direct());
    }

    @Override
    public CompletableFuture<ConflictPage> listPageAsync(ListOptions options) {
        if (options.delimiter().isPresent() || options.consistency() != Consistency.QUORUM) {
            return CompletableFuture.failedFuture(new InvalidRequestException(
                    "a list of conflicts has neither delimiter nor consistency. Leave them out"));
        }
        return client.fetch(() -> requests.conflicts(bucket.name(), options), as(UNFILTERED.conflicts()));
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId loser, GetOptions options) {
        return new RemoteFile(
                        bucket.name(),
                        key,
                        () -> ApiUrls.conflict(bucket.name(), key, loser),
                        options,
                        requests,
                        client)
                .snapshotAsync();
    }

    /** {@inheritDoc} If a response was lost, the second one counts. False can then mean that the first request has dropped it. */
    @Override
    public CompletableFuture<Boolean> dropAsync(String key, VersionId loser) {
        return client.write(
                () -> requests.dropConflict(bucket.name(), key, loser),
                response -> "true".equals(response.header("X-Kepler-Deleted")));
    }

    @Override
    public String toString() {
        return "Conflicts[" + bucket.name() + "]";
    }
}
