package io.keplerfs.cli.bench;

/**
 * One step of one run on one target. Unknown figures are NaN.
 *
 * @param timings what the clients saw
 * @param fileBytes size of each file
 * @param serverCpuSeconds until the servers were quiet again
 * @param clientCpuSeconds of the benchmark itself
 * @param written bytes that the servers wrote because of this step
 * @param fsyncs until the servers were quiet again
 * @param disks until the servers were quiet again
 */
record Sample(
        Timings timings,
        long fileBytes,
        double serverCpuSeconds,
        double clientCpuSeconds,
        WrittenBytes written,
        double fsyncs,
        DiskCounters disks) {
    double perItem(double total) {
        return timings.items() == 0 ? Double.NaN : total / timings.items();
    }

    double perByte(double total) {
        return perItem(total) / fileBytes;
    }
}
