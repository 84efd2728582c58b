package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.work.Retry;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Sends reads without waiting for them, so that the lookups of one call share a round trip. Each method returns a call that waits for the
 * answer. A caller that does not need the answer drops that call.
 *
 * <p>Such reads happen in any order. So a caller acts on an answer only if its order does not matter, or if the condition of a write
 * checks it again.
 */
final class ParallelReads {
    private ParallelReads() {}

    /** Reads the file of a path, and completes no move. */
    static Retry.Call<Optional<FileInfo>> file(BucketPath path) {
        return path.isRoot() ? Optional::empty : find(path, path.key());
    }

    static Retry.Call<ListPage> page(BucketPath directory, ListOptions options) {
        Retry.Call<ListPage> page = start(directory, bucket -> bucket.listPageAsync(options));
        return () -> {
            try {
                return page.run();
            } catch (NotFoundException noBucket) {
                throw FileTree.translate(noBucket, directory, false);
            }
        };
    }

    /** Reads the marker of a directory. If the answer is empty, only a listing can tell. */
    static Retry.Call<Optional<FileInfo>> marker(BucketPath directory) {
        return proof(directory, directory.prefix());
    }

    /** Tells whether a directory needs no new marker to outlast its entries. It sends nothing if the directory had none. */
    static Retry.Call<Boolean> isMarked(BucketPath directory) {
        if (directory.isRoot()
                || !directory.getFileSystem().hints().witnessOf(directory).equals(directory.prefix())) {
            return directory::isRoot;
        }
        Retry.Call<Optional<FileInfo>> marker = marker(directory);
        return () -> marker.run().isPresent();
    }

    /** Proves with one of its keys that a directory exists. If the answer is false, only a listing can tell. */
    static Retry.Call<Boolean> exists(BucketPath directory) {
        if (directory.isRoot()) {
            return () -> true;
        }
        Retry.Call<Optional<FileInfo>> witness =
                proof(directory, directory.getFileSystem().hints().witnessOf(directory));
        return () -> witness.run().isPresent();
    }

    private static Retry.Call<Optional<FileInfo>> proof(BucketPath directory, String key) {
        Retry.Call<Optional<FileInfo>> found = find(directory, key);
        return () -> {
            try {
                return found.run();
            } catch (UnavailableException noAnswer) {
                throw noAnswer;
            } catch (KeplerException ofThisKey) {
                // The key may be too long, or its file damaged. Neither stops a listing.
                return Optional.empty();
            }
        };
    }

    private static Retry.Call<Optional<FileInfo>> find(BucketPath path, String key) {
        return start(path, bucket -> bucket.findAsync(key));
    }

    private static <T> Retry.Call<T> start(BucketPath path, Function<Bucket, CompletableFuture<T>> read) {
        CompletableFuture<T> sent = read.apply(Waiting.withoutCallbackExecutor(path.bucket()));
        return () -> Waiting.forResult(sent);
    }
}
