package io.keplerfs.gateway.web;

import io.keplerfs.values.Measure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;

/**
 * Counts the requests of one port, and adds up their times. Thread-safe.
 *
 * @param <K> what requests are counted by. It never holds a file or a client, so that memory stays bounded
 */
public final class RequestCounts<K> {
    private final String prefix;
    private final Function<K, String> labels;
    private final Map<K, Totals> requests = new ConcurrentHashMap<>();

    private record Totals(LongAdder count, LongAdder nanos) {}

    /** @param prefix start of the names of the metrics */
    public RequestCounts(String prefix, Function<K, String> labels) {
        this.prefix = prefix;
        this.labels = labels;
    }

    public void add(K kind, long nanos) {
        Totals totals = requests.computeIfAbsent(kind, first -> new Totals(new LongAdder(), new LongAdder()));
        totals.count.increment();
        totals.nanos.add(nanos);
    }

    public List<Measure> measures() {
        SortedMap<String, Totals> byLabels = new TreeMap<>();
        requests.forEach((kind, totals) -> byLabels.put(labels.apply(kind), totals));
        List<Measure> all = new ArrayList<>();
        byLabels.forEach((text, totals) ->
                all.add(Measure.counter(prefix + "_requests_total", "requests ended", text, totals.count.sum())));
        byLabels.forEach((text, totals) -> all.add(new Measure(
                prefix + "_request_seconds_total",
                Measure.Kind.COUNTER,
                "time from the headers of a request to the end of its response",
                text,
                totals.nanos.sum() / 1e9)));
        return all;
    }
}
