package io.keplerfs;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Begins and finds the {@linkplain PartUpload uploads in parts} of one bucket. Thread-safe. */
public interface PartUploads {
    /**
     * Begins an upload.
     *
     * @param layout the sizes that the parts must have. Empty for parts of any size
     * @param options content type, metadata, notes, condition and fencing token of the file. The last two are checked now, and again at the
     *     completion
     */
    default PartUpload begin(String key, Optional<PartLayout> layout, PutOptions options) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).beginAsync(key, layout, options));
    }

    /** Async twin of {@link #begin}. */
    CompletableFuture<PartUpload> beginAsync(String key, Optional<PartLayout> layout, PutOptions options);

    /** Returns the handle of an upload that was begun earlier. Does no I/O. */
    PartUpload get(String key, String id);

    /** Lists the unfinished uploads of keys with this prefix. Pages are read as in {@link Bucket#list(ListOptions)}. */
    default Iterable<PartUploadInfo> list(String prefix) {
        return Listing.of(ListOptions.prefix(prefix), next -> {
            PartUploadPage page = listPage(next);
            return new PageIterator.Page<>(page.uploads(), page.next());
        });
    }

    /** Lists one page of unfinished uploads. Delimiter and consistency of the options do not count. */
    default PartUploadPage listPage(ListOptions options) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).listPageAsync(options));
    }

    /** Async twin of {@link #listPage}. */
    CompletableFuture<PartUploadPage> listPageAsync(ListOptions options);

    /**
     * Writes a copy of a local file, and goes on with an unfinished upload of it if there is one. That is an upload with the same key,
     * size, content type and metadata, whose parts all have the SHA-256 of the local bytes. One that the transfer of a folder has begun is left to that transfer, unless the options have notes. The upload keeps its condition unless the options have
     * another. A sender that still works on it may fail. Sends as {@link PartUpload#completeFrom} does.
     */
    default FileInfo resume(String key, Path source, PutOptions options) throws IOException {
        return new LocalFileUpload(source, options).resume(this, key);
    }
}
