package io.keplerfs.cli.bench;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** What a report says about each step. The name in lower case is the name in JSON. The comment of the package explains them. */
@SuppressWarnings("ImmutableEnumChecker") // the formulas have no state
enum Figure {
    OPERATIONS_PER_SECOND("operations a second", sample -> sample.timings().itemsPerSecond()),
    NAMES_PER_SECOND("names a second", sample -> sample.timings().itemsPerSecond()),
    MB_PER_SECOND("MB/s", sample -> sample.timings().itemsPerSecond() * sample.fileBytes() / 1e6),
    P50_MS("p50, ms", sample -> sample.timings().latencies().p50Millis()),
    P99_MS("p99, ms", sample -> sample.timings().latencies().p99Millis()),
    P999_MS("p99.9, ms", sample -> sample.timings().latencies().p999Millis()),
    MAX_MS("slowest, ms", sample -> sample.timings().latencies().maxMillis()),
    CPU_MS_PER_OPERATION("server CPU per operation, ms", sample -> sample.perItem(sample.serverCpuSeconds()) * 1e3),
    CPU_MS_PER_1000_NAMES("server CPU per 1,000 names, ms", sample -> sample.perItem(sample.serverCpuSeconds()) * 1e6),
    CPU_SECONDS_PER_GB("server CPU per GB, s", sample -> sample.perByte(sample.serverCpuSeconds()) * 1e9),
    WRITTEN_KB_PER_OPERATION(
            "written per operation, kB",
            sample -> sample.perItem(sample.written().count()) / 1e3),
    WRITTEN_PER_BYTE_STORED(
            "written per byte stored", sample -> sample.perByte(sample.written().count())),
    FSYNCS_PER_OPERATION("fsyncs per operation", sample -> sample.perItem(sample.fsyncs())),
    DISK_KB_PER_OPERATION(
            "all disks: kB per operation",
            sample -> sample.perItem(sample.disks().writtenBytes()) / 1e3),
    DISK_FLUSHES_PER_OPERATION(
            "all disks: flushes per operation",
            sample -> sample.perItem(sample.disks().flushes())),
    CLIENT_CPU_MS_PER_OPERATION(
            "client CPU per operation, ms", sample -> sample.perItem(sample.clientCpuSeconds()) * 1e3),
    CLIENT_CPU_MS_PER_1000_NAMES(
            "client CPU per 1,000 names, ms", sample -> sample.perItem(sample.clientCpuSeconds()) * 1e6);

    private final String label;
    private final ToDoubleFunction<Sample> formula;

    Figure(String label, ToDoubleFunction<Sample> formula) {
        this.label = label;
        this.formula = formula;
    }

    String label() {
        return label;
    }

    double of(Sample sample) {
        return formula.applyAsDouble(sample);
    }

    boolean appliesTo(Operation operation) {
        return switch (this) {
            case P50_MS, P99_MS, P999_MS, MAX_MS -> true;
            case NAMES_PER_SECOND, CPU_MS_PER_1000_NAMES, CLIENT_CPU_MS_PER_1000_NAMES -> operation == Operation.LIST;
            case OPERATIONS_PER_SECOND, CPU_MS_PER_OPERATION, CLIENT_CPU_MS_PER_OPERATION ->
                operation != Operation.LIST;
            case MB_PER_SECOND, CPU_SECONDS_PER_GB -> operation.movesContent();
            case WRITTEN_PER_BYTE_STORED -> operation == Operation.PUT;
            case WRITTEN_KB_PER_OPERATION, FSYNCS_PER_OPERATION, DISK_KB_PER_OPERATION, DISK_FLUSHES_PER_OPERATION ->
                operation.writes();
        };
    }

    /** Whether all runs count together. A median would hide a checkpoint that comes only in every third run. */
    boolean isMean() {
        return this == WRITTEN_KB_PER_OPERATION || this == WRITTEN_PER_BYTE_STORED || this == DISK_KB_PER_OPERATION;
    }

    /** Returns at least three significant digits, or a dash for a value that was not measured. */
    static String format(double value) {
        if (!Double.isFinite(value)) {
            return "-";
        }
        return value >= 100
                ? String.format(Locale.ROOT, "%.0f", value)
                : new BigDecimal(value, new MathContext(3)).toPlainString();
    }
}
