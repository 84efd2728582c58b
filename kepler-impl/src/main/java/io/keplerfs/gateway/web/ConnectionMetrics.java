package io.keplerfs.gateway.web;

import io.keplerfs.values.Measure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Counts the running requests, the bytes and the evicted connections of all ports. Thread-safe. */
final class ConnectionMetrics {
    final LongAdder inFlight = new LongAdder();
    final LongAdder bytesIn = new LongAdder();
    final LongAdder bytesOut = new LongAdder();
    final LongAdder evictedConnections = new LongAdder();

    List<Measure> measures(long memoryBytes, int busyWorkers) {
        List<Measure> all = new ArrayList<>();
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
