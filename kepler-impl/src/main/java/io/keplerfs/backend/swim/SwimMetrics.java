package io.keplerfs.backend.swim;

import static io.keplerfs.values.Measure.counter;
import static io.keplerfs.values.Measure.gauge;

import io.keplerfs.values.Measure;
import java.util.List;
import java.util.stream.Stream;

/** Lists the metrics of the membership for {@code /metrics}. docs/reference/metrics.md explains them. */
final class SwimMetrics {
    private SwimMetrics() {}

    static List<Measure> of(TrafficCounters traffic, DetectorStats stats) {
        return Stream.of(probing(stats), telling(stats), traffic(traffic), dropped(traffic))
                .flatMap(List::stream)
                .toList();
    }

    private static List<Measure> probing(DetectorStats stats) {
        String acks = "kepler_gossip_probe_acks_total";
        String acksHelp = "answered probes, by the path of the answer";
        String alarms = "kepler_gossip_false_alarms_total";
        String alarmsHelp = "members this node accused that came back, by their state before";
        return List.of(
                gauge(
                        "kepler_gossip_local_health",
                        "0 if this node is well, up to 8 if answers do not reach it in time and it accuses more slowly",
                        "",
                        stats.localHealth),
                counter("kepler_gossip_probes_total", "started probes", "", stats.probes.sum()),
                counter(acks, acksHelp, "way=\"direct\"", stats.ackedDirectly.sum()),
                counter(acks, acksHelp, "way=\"relay\"", stats.ackedThroughRelay.sum()),
                counter(acks, acksHelp, "way=\"tcp\"", stats.ackedByStream.sum()),
                counter("kepler_gossip_probes_failed_total", "probes without any answer", "", stats.probesFailed.sum()),
                counter(
                        "kepler_gossip_suspicions_total",
                        "accusations this node raised or confirmed by its own probes",
                        "",
                        stats.suspicions.sum()),
                counter(
                        "kepler_gossip_deaths_total",
                        "suspects this node declared dead because they did not refute in time",
                        "",
                        stats.deaths.sum()),
                counter(
                        "kepler_gossip_refutes_total",
                        "accusations of this node that it refuted",
                        "",
                        stats.refutes.sum()),
                counter(alarms, alarmsHelp, "verdict=\"suspect\"", stats.falseSuspicions.sum()),
                counter(alarms, alarmsHelp, "verdict=\"dead\"", stats.falseDeaths.sum()));
    }

    private static List<Measure> telling(DetectorStats stats) {
        String syncs = "kepler_gossip_syncs_total";
        String syncsHelp = "comparisons of checksums of all members, and exchanges of the states that differed";
        return List.of(
                gauge("kepler_gossip_broadcasts_waiting", "claims that still have to be sent", "", stats.broadcasts),
                counter(syncs, syncsHelp, "of=\"sums\",side=\"asked\"", stats.sumsAsked.sum()),
                counter(syncs, syncsHelp, "of=\"sums\",side=\"answered\"", stats.sumsAnswered.sum()),
                counter(syncs, syncsHelp, "of=\"state\",side=\"asked\"", stats.statesAsked.sum()),
                counter(syncs, syncsHelp, "of=\"state\",side=\"answered\"", stats.statesAnswered.sum()));
    }

    private static List<Measure> traffic(TrafficCounters traffic) {
        String packets = "kepler_gossip_packets_total";
        String packetsHelp = "datagrams";
        String bytes = "kepler_gossip_bytes_total";
        String bytesHelp = "bytes of gossip handed to or taken from sockets, without headers of UDP, TCP and IP";
        String connections = "kepler_gossip_connections_total";
        String connectionsHelp =
                "gossip connections: opened by this node, those of them that failed, and answered to other nodes";
        return List.of(
                counter(packets, packetsHelp, "direction=\"out\"", traffic.packetsSent.sum()),
                counter(packets, packetsHelp, "direction=\"in\"", traffic.packetsReceived.sum()),
                counter(bytes, bytesHelp, "over=\"udp\",direction=\"out\"", traffic.packetBytesSent.sum()),
                counter(bytes, bytesHelp, "over=\"udp\",direction=\"in\"", traffic.packetBytesReceived.sum()),
                counter(bytes, bytesHelp, "over=\"tcp\",direction=\"out\"", traffic.streamBytesSent.sum()),
                counter(bytes, bytesHelp, "over=\"tcp\",direction=\"in\"", traffic.streamBytesReceived.sum()),
                counter(connections, connectionsHelp, "kind=\"opened\"", traffic.exchangesAsked.sum()),
                counter(connections, connectionsHelp, "kind=\"failed\"", traffic.exchangesFailed.sum()),
                counter(connections, connectionsHelp, "kind=\"answered\"", traffic.exchangesAnswered.sum()));
    }

    private static List<Measure> dropped(TrafficCounters traffic) {
        return List.of(
                dropped("bad_seal", traffic.brokenSeals.sum()),
                dropped("malformed", traffic.malformed.sum()),
                dropped("foreign", traffic.foreign.sum()),
                dropped("oversized", traffic.oversized.sum()),
                dropped("replayed", traffic.replayed.sum()),
                dropped("overloaded", traffic.overloaded.sum()));
    }

    private static Measure dropped(String reason, long count) {
        return counter(
                "kepler_gossip_dropped_total", "packets and connections dropped", "reason=\"" + reason + "\"", count);
    }
}
