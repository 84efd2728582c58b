package io.keplerfs.http;

import io.netty.handler.codec.http.HttpMethod;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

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
    static final class Totals {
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

    /** Passes the totals of each kind of request to the consumer, with their labels in the Prometheus format. */
    void forEachKind(BiConsumer<String, Totals> consumer) {
        SortedMap<String, Totals> byLabels = new TreeMap<>();
        requests.forEach((kind, totals) -> byLabels.put(kind.labels(), totals));
        byLabels.forEach(consumer);
    }
}
