package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.migration.NestedChunkFolders;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;

/** Keeps the 256 folders of {@code chunks/}, one for each first byte of a hash. Thread-safe. */
final class ChunkFolders {
    private final Path chunks;
    private final Disk disk;

    /** That a folder exists proves nothing, because a process may have died between creating it and the fsync. */
    private volatile boolean durable;

    ChunkFolders(Path chunks, Disk disk) {
        this.chunks = chunks;
        this.disk = disk;
    }

    /** The path of a chunk below a directory of chunks. */
    static Path fileOf(Path chunks, ChunkId id) {
        String name = id.toString();
        return chunks.resolve(name.substring(0, 2) + "/" + name);
    }

    /** The path of a chunk in a directory that may not be converted yet. */
    static Path find(Path chunks, ChunkId id) {
        Path file = fileOf(chunks, id);
        return Files.exists(file) ? file : NestedChunkFolders.fileOf(chunks, id);
    }

    Path folder(int firstByte) {
        return chunks.resolve(HexFormat.of().toHexDigits((byte) firstByte));
    }

    /** The folder for a new file. The first call creates all folders, so an unused mount point stays empty. */
    Path durableFolderOf(ChunkId id) throws IOException {
        Path folder = folder(id.bytes()[0]);
        // An operator may have deleted a folder of the running node.
        if (!Files.isDirectory(folder) || !durable) {
            createAll();
        }
        return folder;
    }

    private synchronized void createAll() throws IOException {
        durable = false;
        for (int slice = 0; slice < Store.SLICES; slice++) {
            disk.createDirectory(folder(slice));
        }
        disk.createDirectory(chunks.resolve(NestedChunkFolders.CONVERTED));
        disk.forceDirectory(chunks);
        durable = true;
    }

    /** Called before the store is used. */
    void convert() throws IOException {
        if (!Files.exists(chunks.resolve(NestedChunkFolders.CONVERTED))) {
            NestedChunkFolders.flatten(chunks, disk);
            createAll();
        }
    }
}
