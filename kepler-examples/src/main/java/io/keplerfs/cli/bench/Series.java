package io.keplerfs.cli.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** All runs of one step on one target. */
final class Series {
    private final String target;
    private final List<Sample> runs = new ArrayList<>();
    private final List<Timings> warmUps = new ArrayList<>();

    Series(String target) {
        this.target = target;
    }

    String target() {
        return target;
    }

    void add(Sample run) {
        runs.add(run);
    }

    void addWarmUp(Timings timings) {
        warmUps.add(timings);
    }

    double[] runs(Figure figure) {
        return runs.stream().mapToDouble(figure::of).toArray();
    }

    double value(Figure figure) {
        if (!figure.isMean()) {
            return median(DoubleStream.of(runs(figure)));
        }
        return runs.stream()
                        .mapToDouble(run -> figure.of(run) * run.timings().items())
                        .sum()
                / runs.stream().mapToDouble(run -> run.timings().items()).sum();
    }

    /** Divides run by run, because two steps of the same run have met nearly the same machine. */
    double ratioTo(Series other, Figure figure) {
        if (figure.isMean()) {
            return value(figure) / other.value(figure);
        }
        return median(IntStream.range(0, runs.size())
                .mapToDouble(run -> figure.of(runs.get(run)) / figure.of(other.runs.get(run))));
    }

    /** Returns the speed at the start of the warm-up as a share of the median speed. */
    double firstSpeedShare() {
        return warmUps.isEmpty()
                ? Double.NaN
                : warmUps.get(0).itemsPerSecondAtFirst() / value(Figure.OPERATIONS_PER_SECOND);
    }

    /** Returns the files or names in each whole second of the warm-up. */
    double[] warmUpBySecond() {
        return warmUps.stream()
                .flatMapToLong(timings -> LongStream.of(timings.itemsBySecond()).limit((long) timings.seconds()))
                .asDoubleStream()
                .toArray();
    }

    /** Includes the warm-up. */
    long errors() {
        return allTimings().mapToLong(Timings::errors).sum();
    }

    Optional<String> firstError() {
        return allTimings()
                .filter(timings -> timings.errors() > 0)
                .map(Timings::firstError)
                .findFirst();
    }

    private Stream<Timings> allTimings() {
        return Stream.concat(warmUps.stream(), runs.stream().map(Sample::timings));
    }

    /** Returns NaN if a run lacks the figure. Leaving that run out would favour the fast runs. */
    private static double median(DoubleStream values) {
        double[] sorted = values.sorted().toArray();
        return DoubleStream.of(sorted).anyMatch(Double::isNaN)
                ? Double.NaN
                : (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }
}
