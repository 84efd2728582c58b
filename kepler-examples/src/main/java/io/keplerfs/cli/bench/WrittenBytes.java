package io.keplerfs.cli.bench;

import io.keplerfs.cli.bench.target.Processes;

/**
 * Counts what servers write from the start of a step until their next step that writes. So a checkpoint or compaction
 * counts for the puts that caused it, even if it runs during the gets that follow.
 */
final class WrittenBytes {
    private final Processes servers;
    private final double atStart;
    private double count = Double.NaN;

    WrittenBytes(Processes servers) {
        this.servers = servers;
        this.atStart = servers.writtenBytes();
    }

    /** Extends the count up to now. */
    void update() {
        count = servers.writtenBytes() - atStart;
    }

    double count() {
        return count;
    }
}
