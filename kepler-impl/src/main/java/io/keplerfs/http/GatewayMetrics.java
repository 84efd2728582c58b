package io.keplerfs.http;

import io.keplerfs.values.Measure;
import io.netty.handler.codec.http.HttpMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the requests, bytes and evicted connections of one gateway. Thread-safe.
 *
 * <p>Requests are counted by path template, known method and status, never by file or client, so that memory stays bounded.
 */
final class GatewayMetrics {
    /** Outcome of a request whose client left before the end of the response. */
    static final String ABORTED = "aborted";

    final LongAdder inFlight = new LongAdder();
    final LongAdder bytesIn = new LongAdder();
    final LongAdder bytesOut = new LongAdder();
    final LongAdder evictedConnections = new LongAdder();
    private final Map<Kind, Totals> requests = new ConcurrentHashMap<>();

    private record Kind(Endpoint endpoint, String verb, String outcome) {
        String labels() {
            return "route=\"" + endpoint.template() + "\",method=\"" + verb + "\",status=\"" + outcome + "\"";
        }
    }

    /** Number and total time of all requests with the same labels. */
    private static final class Totals {
        final LongAdder count = new LongAdder();
        final LongAdder nanos = new LongAdder();
    }

    /** @param outcome status code, or {@link #ABORTED} */
    void requestEnded(Endpoint endpoint, HttpMethod method, String outcome, long nanos) {
        String verb = endpoint.supports(method.name()) ? method.name() : "other";
        Totals totals = requests.computeIfAbsent(new Kind(endpoint, verb, outcome), first -> new Totals());
        totals.count.increment();
        totals.nanos.add(nanos);
    }

    List<Measure> measures(long memoryBytes, int busyWorkers) {
        SortedMap<String, Totals> byLabels = new TreeMap<>();
        requests.forEach((kind, totals) -> byLabels.put(kind.labels(), totals));
        List<Measure> all = new ArrayList<>();
        byLabels.forEach((labels, totals) ->
                all.add(Measure.counter("kepler_http_requests_total", "requests ended", labels, totals.count.sum())));
        byLabels.forEach((labels, totals) -> all.add(new Measure(
                "kepler_http_request_seconds_total",
                Measure.Kind.COUNTER,
                "time from the headers of a request to the end of its response",
                labels,
                totals.nanos.sum() / 1e9)));
        all.add(gauge("requests_in_flight", "requests being served", inFlight.sum()));
        all.add(counter("received_bytes", "bytes read from clients", bytesIn));
        all.add(counter("sent_bytes", "bytes written to clients", bytesOut));
        all.add(counter("evicted_connections", "connections closed to make room", evictedConnections));
        all.add(gauge("memory_bytes", "memory that connections count for", memoryBytes));
        all.add(gauge("busy_workers", "transfers running", busyWorkers));
        return all;
    }

    private static Measure counter(String name, String help, LongAdder count) {
        return Measure.counter("kepler_http_" + name + "_total", help, "", count.sum());
    }

    private static Measure gauge(String name, String help, long value) {
        return Measure.gauge("kepler_http_" + name, help, "", (double) value);
    }
}
