package io.keplerfs.backend.disk.migration;

import io.keplerfs.backend.disk.directory.Directories;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.SystemFiles;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves the chunks of an old directory from {@code chunks/ab/cd/<sha>} to {@code chunks/ab/<sha>}. */
public final class NestedChunkFolders {
    /** An empty directory in {@code chunks/}. It says that no chunk is in a second level of folders. */
    public static final String CONVERTED = "one-level";

    private static final Logger log = LoggerFactory.getLogger(NestedChunkFolders.class);

    private NestedChunkFolders() {}

    /** The path of a chunk that has not moved yet. */
    public static Path fileOf(Path chunks, ChunkId id) {
        String name = id.toString();
        return chunks.resolve(name.substring(0, 2) + "/" + name.substring(2, 4) + "/" + name);
    }

    /** Moves all chunks. The caller then creates {@link #CONVERTED}, so after a crash the next start moves the rest. */
    public static void flatten(Path chunks, Disk disk) throws IOException {
        log.info("moving the files in {} to one level of folders. This happens once", chunks);
        for (int slice = 0; slice < Store.SLICES; slice++) {
            Path folder = chunks.resolve(HexFormat.of().toHexDigits((byte) slice));
            if (Files.isDirectory(folder)) {
                moveUp(folder, disk);
            }
        }
    }

    private static void moveUp(Path folder, Disk disk) throws IOException {
        List<Path> inner = Directories.list(folder).stream()
                .filter(entry -> Files.isDirectory(entry) && !SystemFiles.includes(entry))
                .toList();
        for (Path former : inner) {
            for (Path file : Directories.list(former)) {
                disk.rename(file, folder.resolve(file.getFileName()));
            }
        }
        disk.forceDirectory(folder);
        for (Path former : inner) {
            // A crash may leave both names of a file, and then a rename removes neither.
            Directories.delete(former);
        }
    }
}
