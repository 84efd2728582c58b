package io.keplerfs.spring.sweeps;

import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.UploadSweeper;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Shows the last sweep of each path as gauges, which are NaN before the first one. */
public record SweepMeters(Supplier<CompletionStage<Collection<UploadSweeper>>> started) implements MeterBinder {
    private record Figure(String name, String meaning, ToDoubleFunction<SweepReport> value) {}

    private static final List<Figure> FIGURES = List.of(
            new Figure(
                    "time.seconds",
                    "When the last sweep began, since 1970",
                    last -> last.time().toEpochMilli() / 1e3),
            new Figure(
                    "duration.seconds",
                    "How long the last sweep took",
                    last -> last.duration().toMillis() / 1e3),
            new Figure(
                    "problem",
                    "1 if the last sweep has left work undone",
                    last -> last.problem().isPresent() ? 1 : 0),
            new Figure("files", "Files below the path", SweepReport::files),
            new Figure("unused", "Old files that have gone out of use", SweepReport::unused),
            new Figure("unclaimed", "Old files whose keys the query has never returned", SweepReport::unclaimed),
            new Figure("trashed", "Files that the last sweep has moved to the trash", SweepReport::trashed),
            new Figure("restored", "Files that have come back since the last sweep began", SweepReport::restored),
            new Figure("deleted", "Files that the last sweep has deleted for good", SweepReport::deleted),
            new Figure("missing", "Keys of rows without a file", SweepReport::missing),
            new Figure("asked.for", "Files in the trash that downloads still ask for", SweepReport::askedFor),
            new Figure("open.erasures", "Erasures that are not complete", SweepReport::openErasures),
            new Figure("trash.files", "Files in the trash", SweepReport::trashFiles),
            new Figure("trash.bytes", "Size of the files in the trash", SweepReport::trashBytes));

    @Override
    public void bindTo(MeterRegistry registry) {
        var unused = started.get().thenAccept(sweepers -> bind(sweepers, registry));
    }

    private static void bind(Collection<UploadSweeper> sweepers, MeterRegistry registry) {
        sweepers.forEach(sweeper -> FIGURES.forEach(figure -> Gauge.builder(
                        "kepler.sweep." + figure.name(),
                        sweeper,
                        one -> one.lastSweep()
                                .map(figure.value()::applyAsDouble)
                                .orElse(Double.NaN))
                .description(figure.meaning())
                .tag("path", sweeper.path())
                .register(registry)));
    }
}
