package io.keplerfs.access;

import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import java.util.concurrent.CompletableFuture;

/** What the access keys of a node offer its gateway beyond the public API. */
public interface ConditionalKeys {
    /**
     * Changes a key if it has each value of {@code expected}, in one step. Otherwise it fails with a PreconditionFailedException. So
     * a form that was filled in earlier cannot bring back a right that was revoked since.
     */
    CompletableFuture<AccessKey> changeAsync(String id, AccessKeyOptions expected, AccessKeyOptions changes);
}
