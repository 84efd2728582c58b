package io.keplerfs.cli.bench;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What all disks of this machine have done, whoever asked for it.
 *
 * @param writtenBytes including the metadata and the journal of the file system
 * @param flushes commands to empty the write cache of a disk
 */
record DiskCounters(double writtenBytes, double flushes) {
    static final DiskCounters UNKNOWN = new DiskCounters(Double.NaN, Double.NaN);

    // See Documentation/block/stat.rst of Linux.
    private static final int WRITTEN_SECTORS_FIELD = 6;
    private static final int FLUSHES_FIELD = 15;
    private static final int SECTOR_BYTES = 512;

    /** Writes the page cache to the disks first. So each server pays for its own unsynced writes, and the next one does not. */
    static DiskCounters syncAndRead() throws InterruptedException {
        try (DirectoryStream<Path> devices = Files.newDirectoryStream(Path.of("/sys/block"))) {
            new ProcessBuilder("sync").start().waitFor();
            double sectors = 0;
            double flushes = 0;
            for (Path device : devices) {
                // Loop devices and RAID have no hardware. Their writes would count twice.
                if (Files.exists(device.resolve("device"))) {
                    String[] fields =
                            Files.readString(device.resolve("stat")).strip().split("\\s+");
                    sectors += Double.parseDouble(fields[WRITTEN_SECTORS_FIELD]);
                    flushes += fields.length > FLUSHES_FIELD ? Double.parseDouble(fields[FLUSHES_FIELD]) : Double.NaN;
                }
            }
            return sectors == 0 ? UNKNOWN : new DiskCounters(sectors * SECTOR_BYTES, flushes);
        } catch (IOException notLinux) {
            return UNKNOWN;
        }
    }

    DiskCounters minus(DiskCounters earlier) {
        return new DiskCounters(writtenBytes - earlier.writtenBytes, flushes - earlier.flushes);
    }
}
