package io.keplerfs.cli.bench;

import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.Output;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Runs a workload on all targets in alternation, so that a change in the speed of the machine hits them alike. */
final class Bench {
    /**
     * What applies to all workloads and targets.
     *
     * @param runs number of measured runs
     * @param settle least pause after a step that writes
     * @param countsFsyncs whether to run {@link FsyncCounter}
     */
    record Settings(int runs, Duration settle, boolean countsFsyncs) {}

    private static final int WARM_UP = 0;

    private final List<Target> targets;
    private final List<Meter> meters;
    private final Settings settings;
    private final StopSignal stop;
    private final Output output;

    Bench(List<Target> targets, Settings settings, StopSignal stop, Output output) {
        this.targets = targets;
        this.meters = targets.stream()
                .map(target -> new Meter(target, settings, stop))
                .toList();
        this.settings = settings;
        this.stop = stop;
        this.output = output;
    }

    List<Comparison> run(Workload workload) throws IOException, InterruptedException {
        List<Comparison> comparisons = workload.operations().stream()
                .map(operation -> new Comparison(
                        workload,
                        operation,
                        targets.stream()
                                .map(target -> new Series(target.name()))
                                .toList()))
                .toList();
        int firstRun = workload.warmUp().isZero() ? 1 : WARM_UP;
        for (int run = firstRun; run <= settings.runs(); run++) {
            if (run == firstRun || workload.operations().stream().anyMatch(Operation::writes)) {
                prepareFiles(workload);
            }
            for (Comparison comparison : comparisons) {
                for (int turn = 0; turn < targets.size(); turn++) {
                    step(comparison, run, (run + turn) % targets.size());
                }
            }
        }
        meters.forEach(Meter::endWriteCount);
        return comparisons;
    }

    private void prepareFiles(Workload workload) throws IOException, InterruptedException {
        for (int i = 0; i < targets.size(); i++) {
            Target target = targets.get(i);
            target.beginFileSet(workload.sizeBytes());
            if (!workload.operations().contains(Operation.PUT)) {
                output.note(target.name() + ": writing " + Amounts.of(workload.files(), "file", "files"));
                meters.get(i).endWriteCount();
                target.fill(workload.files(), workload.clients(), stop);
                meters.get(i).settle(Operation.PUT);
            }
        }
    }

    private void step(Comparison comparison, int run, int target) throws IOException, InterruptedException {
        Workload workload = comparison.workload();
        Series series = comparison.series().get(target);
        Sample sample = meters.get(target)
                .measure(workload, comparison.operation(), run == WARM_UP ? workload.warmUp() : workload.time());
        if (run == WARM_UP) {
            series.setWarmUp(sample.timings());
        } else {
            series.add(sample);
        }
        Figure speed = comparison.speed();
        long errors = sample.timings().errors();
        output.note(
                (run == WARM_UP ? "warm-up" : "run " + run + "/" + settings.runs()) + "  " + comparison.title() + "  "
                        + series.target() + ": " + Figure.format(speed.of(sample)) + " " + speed.label()
                        + (errors == 0
                                ? ""
                                : ", " + errors + " failed: " + sample.timings().firstError()));
    }
}
