package io.keplerfs.backend.disk;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;

/** Asks Linux what its page cache holds. */
final class PageCache {
    private static final int PAGE_BYTES = 4096;

    private PageCache() {}

    /** Skips the test on a file system that may cache direct I/O too, such as tmpfs and ZFS. */
    static void assumeDirectIo(Path directory) throws IOException {
        assumeTrue(Set.of("ext4", "xfs").contains(Files.getFileStore(directory).type()), "needs ext4 or XFS");
    }

    /** Counts the cached bytes of a file, or of all files below a directory. {@code isLoaded} calls mincore, which loads nothing. */
    static long bytesOf(Path root) throws IOException {
        long cached = 0;
        try (Stream<Path> tree = Files.walk(root)) {
            for (Path file : tree.filter(Files::isRegularFile).toList()) {
                try (FileChannel channel = FileChannel.open(file)) {
                    MappedByteBuffer all = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
                    for (int at = 0; at < all.limit(); at += PAGE_BYTES) {
                        cached += all.slice(at, 1).isLoaded() ? Math.min(PAGE_BYTES, all.limit() - at) : 0;
                    }
                }
            }
        }
        return cached;
    }
}
