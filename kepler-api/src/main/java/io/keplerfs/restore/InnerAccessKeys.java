package io.keplerfs.restore;

import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/** What a restore needs of the access keys of a node. */
public interface InnerAccessKeys {
    /** Imports a key that keeps the time of its creation. */
    CompletableFuture<AccessKey> restoreAsync(String id, String secret, AccessKeyOptions options, Instant createdAt);
}
