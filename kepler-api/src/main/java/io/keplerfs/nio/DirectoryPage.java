package io.keplerfs.nio;

import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import java.io.IOException;

/**
 * A page of the listing of a directory.
 *
 * @param changeCount that of the file system before the page was read
 * @param reader the thread that has asked for the page. For a call of another thread, the page may be too old
 */
record DirectoryPage(ListPage keys, long changeCount, Thread reader) {
    static DirectoryPage read(BucketPath directory, ListOptions options) throws IOException {
        long changeCount = directory.getFileSystem().changeCount();
        return new DirectoryPage(FileTree.list(directory, options), changeCount, Thread.currentThread());
    }

    boolean hasKeys() {
        return !keys.files().isEmpty() || !keys.commonPrefixes().isEmpty();
    }
}
