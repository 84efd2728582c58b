package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.log.SpareFile;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the {@linkplain SpareFile#forStart spare files} with which a node starts on a disk that has filled up meanwhile. */
record StartReserve(Path root, Disk disk) {
    /** Twice what the files beside meta.db need at a start. */
    private static final long LEAST_BYTES = 64 * 1024;

    private static final Logger log = LoggerFactory.getLogger(StartReserve.class);

    boolean isNeeded() {
        return disk.freeBytes(root) < Store.Usage.reserveBytes(disk.totalBytes(root));
    }

    /** If another program has got the reserve of the last start, the spare file of the writer gives up a part. */
    void release() {
        List<SpareFile> files = SpareFile.forStart(root, disk);
        long held = files.stream().mapToLong(SpareFile::heldBytes).sum();
        files.forEach(SpareFile::delete);
        if (held + disk.freeBytes(root) < LEAST_BYTES) {
            SpareFile ofWriter = SpareFile.forWriter(root, disk);
            ofWriter.shrinkTo(ofWriter.heldBytes() - LEAST_BYTES);
        }
    }

    /**
     * Takes back half of what a start on a full disk has left, because another program would fill all of it. The other half is for deletes. It
     * uses one file, because inodes may be as scarce.
     */
    void takeHalf() {
        List<SpareFile> files = SpareFile.forStart(root, disk);
        long wholeBytes = files.stream().mapToLong(SpareFile::bytes).sum();
        tryToTake(files.get(0), Math.min(wholeBytes, disk.freeBytes(root) / 2));
    }

    /** As {@link #take}, and also takes a rest that is smaller than one file. A stop frees no more than that. */
    void takeAll() {
        take();
        for (SpareFile file : SpareFile.forStart(root, disk)) {
            if (file.heldBytes() == 0 && !tryToTake(file, Math.min(file.bytes(), disk.freeBytes(root) - 1))) {
                return;
            }
        }
    }

    /** Takes as many whole files as there is room for. */
    void take() {
        for (SpareFile file : SpareFile.forStart(root, disk)) {
            if (!tryToTake(file, file.bytes())) {
                return;
            }
        }
    }

    /** Returns false if the disk has refused the file. */
    private boolean tryToTake(SpareFile file, long bytes) {
        try {
            new SpareFile(root, disk, file.name(), bytes).ensure();
            return true;
        } catch (IOException noRoom) {
            log.debug("no reserve for the next start in {}: {}", root, noRoom.toString());
            return false;
        }
    }
}
