package io.keplerfs.base.async;

import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.PutOptions;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;

/** A bucket of this node, which can run {@link io.keplerfs.Bucket#append} without a thread that waits for it. */
public interface AsyncAppends {
    /** Decides whether the caller may extend a version. It may run several times, on any thread, and must not block. */
    interface Guard {
        Guard OPEN = extended -> {};

        void check(FileInfo extended) throws ForbiddenException;
    }

    CompletableFuture<FileInfo> appendAsync(String key, InputStream content, PutOptions options, Guard guard);
}
