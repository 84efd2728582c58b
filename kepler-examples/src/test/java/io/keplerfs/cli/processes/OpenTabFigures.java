package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.keplerfs.cli.demo.Observatory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Keeps a tab open on five busy nodes for an hour, and compares the memory of tab and node with that after ten minutes. */
class OpenTabFigures {
    private static final int ROUNDS = 12;
    /** The load makes one step a second. */
    private static final long STEPS_PER_ROUND = Long.getLong("round.seconds", 300);

    /** Requests that are under way make two readings differ without a leak. */
    private static final double NOISE = 1.1;

    private record Memory(long tabHeapKb, long domNodes, long tabRssKb, long nodeHeapKb, long nodeRssKb) {}

    @TempDir
    Path home;

    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS)
    void neitherTabNorNodeGrows() throws Exception {
        try (Daemons nodes = Daemons.fiveInThreeZones(home, Map.of());
                Observatory load = new Observatory(
                        nodes.all().stream().map(Daemon::connect).toList());
                Browser browser = new Browser(nodes.all())) {
            load.startTraffic(Duration.ofSeconds(1));
            browser.devTools.call("Network.disable", Map.of()); // or DevTools keeps a record of the stream in the tab
            browser.open(nodes.b().url() + "/#/cluster").awaitText("h1", ClusterPageIT.CALM);
            List<Memory> readings = new ArrayList<>();
            List<Map<String, Long>> heaps = new ArrayList<>();
            for (int round = 0; round <= ROUNDS; round++) {
                long due = round * STEPS_PER_ROUND;
                await().forever().until(() -> steps(load) >= due);
                readings.add(measure(browser, nodes.b()));
                System.out.printf(
                        "step %d: %s, %s, %s, \"%s\"%n",
                        due, readings.get(round), load.summary(), browser.text(".via"), browser.text("h1"));
                if (round == 2 || round == ROUNDS / 2 || round == ROUNDS) {
                    heaps.add(heapBytesByKind(browser));
                    System.out.println("bytes in the heap of the tab: " + heaps.get(heaps.size() - 1));
                }
            }
            browser.awaitText("h1", ClusterPageIT.CALM).screenshot("after-an-hour");
            Memory early = readings.get(2);
            Memory late = readings.get(ROUNDS);
            assertThat(withoutCode(heaps.get(2))).isLessThan(Math.round(withoutCode(heaps.get(0)) * NOISE));
            assertThat(late.nodeHeapKb()).isLessThan(Math.round(early.nodeHeapKb() * NOISE));
        }
    }

    private static long steps(Observatory load) {
        String summary = load.summary();
        return Long.parseLong(summary.substring(0, summary.indexOf(" steps")));
    }

    private static Memory measure(Browser browser, Daemon node) throws IOException {
        browser.devTools.call("HeapProfiler.collectGarbage", Map.of());
        Map<String, Double> tab = browser.metrics();
        long nodeHeapKb = Long.MAX_VALUE;
        for (int reading = 0; reading < 3; reading++) { // the lowest one has the fewest buffers of running requests
            nodeHeapKb = Math.min(nodeHeapKb, liveHeapKb(node));
        }
        return new Memory(
                tab.getOrDefault("JSHeapUsedSize", 0.0).longValue() / 1024,
                tab.getOrDefault("Nodes", 0.0).longValue(),
                rendererRssKb(),
                nodeHeapKb,
                rssKb(node.pid()));
    }

    /** The browser compiles a function when it has run often enough. For one that runs every five seconds, that takes an hour. */
    private static long withoutCode(Map<String, Long> heap) {
        return heap.values().stream().mapToLong(Long::longValue).sum() - heap.getOrDefault("code", 0L);
    }

    /** Adds up a snapshot of the heap. It lists each object as some numbers, of which the first is its kind. */
    private static Map<String, Long> heapBytesByKind(Browser browser) {
        StringBuffer text = new StringBuffer();
        browser.devTools.on(
                "HeapProfiler.addHeapSnapshotChunk",
                piece -> text.append(piece.get("chunk").getAsString()));
        browser.devTools.call("HeapProfiler.takeHeapSnapshot", Map.of());
        JsonObject heap = JsonParser.parseString(text.toString()).getAsJsonObject();
        JsonObject format = heap.getAsJsonObject("snapshot").getAsJsonObject("meta");
        List<JsonElement> fields = format.getAsJsonArray("node_fields").asList();
        JsonArray kinds = format.getAsJsonArray("node_types").get(0).getAsJsonArray();
        JsonArray numbers = heap.getAsJsonArray("nodes");
        int size = fields.indexOf(new JsonPrimitive("self_size"));
        Map<String, Long> bytes = new TreeMap<>();
        for (int at = 0; at < numbers.size(); at += fields.size()) {
            bytes.merge(
                    kinds.get(numbers.get(at).getAsInt()).getAsString(),
                    numbers.get(at + size).getAsLong(),
                    Long::sum);
        }
        return bytes;
    }

    /** The histogram begins with a full collection. */
    private static long liveHeapKb(Daemon node) throws IOException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Process histogram = new ProcessBuilder(jcmd, Long.toString(node.pid()), "GC.class_histogram").start();
        return numberIn(new String(histogram.getInputStream().readAllBytes(), UTF_8), "Total +\\d+ +(\\d+)") / 1024;
    }

    private static long rendererRssKb() throws IOException {
        long sum = 0;
        for (ProcessHandle child : ProcessHandle.current().descendants().toList()) {
            try {
                boolean renders = Files.readString(Path.of("/proc/" + child.pid(), "cmdline"))
                        .contains("=renderer");
                sum += renders ? rssKb(child.pid()) : 0;
            } catch (IOException unreadable) {
                if (child.isAlive()) {
                    throw unreadable;
                }
            }
        }
        return sum;
    }

    private static long rssKb(long pid) throws IOException {
        return numberIn(Files.readString(Path.of("/proc/" + pid, "status")), "VmRSS:\\s+(\\d+)");
    }

    private static long numberIn(String text, String pattern) {
        Matcher found = Pattern.compile(pattern).matcher(text);
        assertThat(found.find()).as("%s in %s", pattern, text).isTrue();
        return Long.parseLong(found.group(1));
    }
}
