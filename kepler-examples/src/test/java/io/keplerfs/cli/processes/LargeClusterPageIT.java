package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows the Cluster view a made-up stream: hundreds of nodes, and states that real nodes do not hold for long. */
@Tag("long")
class LargeClusterPageIT {
    /** What happens to a calm cluster, and what the page says then. */
    private static final List<List<String>> SENTENCES = List.of(
            List.of("madeUp.repair({silent: ['n4']})", "Checking the replicas 29 of 30 nodes have answered."),
            List.of("madeUp.repair({checking: ['n4']})", "node-004 is still comparing"),
            List.of("madeUp.repair({damagedCopies: 2})", "2 replicas are damaged"),
            List.of("madeUp.member(4, {state: 'dead'}); madeUp.repair({missingFiles: 12})", "12 files cannot be read"),
            List.of("madeUp.member(4, {diskFull: true})", "The disk of node-004 is nearly full"),
            List.of("madeUp.member(4, {state: 'suspect'})", "node-004 is unreachable"),
            List.of("madeUp.member(4, {state: 'dead'})", "Its files have fewer replicas meanwhile."),
            List.of(
                    "madeUp.member(4, {state: 'dead'}); madeUp.repair({lastCopyChunks: 1})",
                    "Other replicas may be missing too."),
            List.of("madeUp.member(4, {state: 'dead', waitsBecause: 'whole-zone'})", "A whole zone is away"),
            List.of("madeUp.member(4, {state: 'dead', waitsBecause: 'only-replicas'})", "may have no other replica"),
            List.of("madeUp.work('repair'); madeUp.repair({lastCopyChunks: 1})", "still have too few replicas"),
            List.of("madeUp.member(4, {role: 'draining', owner: false}); madeUp.work('move')", "is handing over"),
            List.of("madeUp.work('move', 'n6'); madeUp.repair({doubtfulChunks: 1})", "its share Reading and writing"),
            List.of("madeUp.member(2, {role: 'gone', owner: false})", "node-002 is not in the cluster"),
            List.of("madeUp.send('health', {writableShare: 0.9, reason: 'no room'})", "cannot be written"),
            List.of("""
                    madeUp.member(3, {state: 'dead'});
                    madeUp.member(4, {state: 'dead'});
                    madeUp.send('health', {writableShare: 0.9})""", "Until one of node-003, node-004 is back"));

    @TempDir
    Path home;

    @Test
    void everyStateIsToldAndHundredsOfNodesStayUsable() throws Exception {
        try (Daemons nodes = Daemons.start(home, 1);
                Browser browser = new Browser(nodes.all())) {
            browser.devTools.call(
                    "Page.addScriptToEvaluateOnNewDocument", Map.of("source", Browser.resource("/made-up-cluster.js")));
            browser.open(nodes.a().url() + "/#/cluster").awaitTrue("madeUp.isOpen()");
            sentences(browser);
            update(browser);

            browser.evaluate("madeUp.start(30); madeUp.work('move', 'n6')");
            browser.awaitText("h1", "node-006 is taking over").click("node-006").audit("cluster-30-join");
            browser.click("Drain…")
                    .assertAccessible("question")
                    .press("Escape")
                    .awaitGone("dialog")
                    .click("Close");

            browser.evaluate("""
                    madeUp.start(300);
                    madeUp.member(187, {role: 'gone', state: 'dead', owner: false, ringShare: 0});
                    madeUp.work('repair', 'n187')""");
            browser.awaitText("h1", "node-187 is gone")
                    .awaitText("#nodes-title", "299 nodes")
                    .theme("dark")
                    .assertAccessible("300 nodes");
            browser.screenshot("cluster-300-repair-dark");
            printShareOfCore(browser);
            keyboard(browser);
            limits(browser);
            followers(browser);
        }
    }

    private static void update(Browser browser) {
        browser.evaluate("""
                madeUp.start(6);
                window.tell = (updated, more) => madeUp.send('upgrade', {level: 1, targetLevel: 2, held: false, ...more,
                  members: [0, 1, 2, 3, 4, 5].map(i => ({id: `n${i}`, label: `node-00${i}`, answers: true, oldestLevel: 1,
                    ...(i < updated ? {release: '0.2.0', newestLevel: 2} : {release: 'eb7be69e', newestLevel: 1})}))});
                tell(4)""");
        browser.awaitText(".upgrade", "Level 2 waits for node-004, node-005.")
                .awaitText(".upgrade", "0.2.0 (levels 1 to 2) node-000, node-001, node-002 and 1");
        browser.click("node-005")
                .awaitText(".node-more", "eb7be69e (level 1)")
                .audit("cluster-update")
                .click("Close");
        browser.evaluate("tell(6, {risesInSeconds: 9000})");
        browser.awaitText(".upgrade", "It rises to 2 in 2").evaluate("tell(6, {held: true})");
        browser.awaitText(".upgrade", "Format level 1, held")
                .awaitText(".upgrade", "kepler upgrade finish")
                .evaluate("tell(6, {level: 2})");
        browser.awaitText(".upgrade", "Format level 2. Release 0.2.0")
                .awaitGone(".under-way")
                .screenshot("cluster-updated");
    }

    private static void sentences(Browser browser) {
        for (List<String> sentence : SENTENCES) {
            browser.evaluate("madeUp.start(30)");
            browser.awaitText("h1", ClusterPageIT.CALM).evaluate(sentence.get(0));
            browser.awaitText(".headline", sentence.get(1)).theme("dark").assertAccessible(sentence.get(1));
            browser.theme("light").assertAccessible(sentence.get(1));
        }
    }

    private static void keyboard(Browser browser) {
        browser.click("node-001").press("Escape").awaitGone(".node-more");
        for (int row = 0; row < 45; row++) {
            browser.press("ArrowDown").evaluate("probe.drawn()");
        }
        browser.press("Enter").awaitText("tr.open", "node-046").press("Tab", "ArrowLeft");
        browser.awaitElement(":focus[aria-valuenow='-1'][aria-valuetext*=Received]");
        browser.press("Escape").awaitText(":focus", "node-046").press("/", "2", "9", "9");
        browser.awaitTrue("probe.text('tbody th') === 'node-299'");
    }

    private static void limits(Browser browser) {
        browser.evaluate("""
                for (let number = 3; number < 300; number += 9) madeUp.member(number, {state: 'suspect'});
                for (let entry = 0; entry < 600; entry++) madeUp.send('log', {at: 0, tone: 'plain', text: entry})""");
        browser.awaitText(".events", "599").awaitTrue("probe.all('.events li').length === 500");
        browser.awaitTrue("probe.all('.node-name').length === 8");
    }

    private static void followers(Browser browser) {
        browser.evaluate("""
                madeUp.start(6);
                const add = (bucket, kind, state, more) => madeUp.followers.push({bucket, target: 'far', kind, state, ...more});
                add('videos', 'mirror', 'starting');
                for (let i = 0; i < 7; i++) add(`logs-${i}`, 'mirror', 'following', {lagSeconds: 3});
                add('photos', 'mirror', 'following', {lagSeconds: 4, failedKeys: 2, warning: 'it lacks 2 keys'});
                add('inbox', 'webhook', 'stopped', {lagSeconds: 7e5, problem: 'its cursor has expired', warning: 'stopped'})""");
        browser.awaitText(".headline", "The backup of photos is behind It lacks 2 keys.")
                .click("Show all 10")
                .awaitText(".followers", "logs-6 to far mirror following 3 s behind")
                .assertAccessible("followers")
                .screenshot("cluster-followers");
        assertThat(browser.text(".followers li"))
                .startsWith("inbox to far webhook stopped 8 days behind its cursor has expired photos")
                .contains("The target has refused 2 files.", "videos to far mirror starting first pass not done");
        browser.evaluate("madeUp.work('move', 'n6')");
        browser.awaitElement(".work")
                .awaitText("h1", "The backup of photos")
                .evaluate("madeUp.member(4, {state: 'dead'})");
        browser.awaitText("h1", "node-004 does not answer");
    }

    private static void printShareOfCore(Browser browser) {
        browser.devTools.call("HeapProfiler.collectGarbage", Map.of());
        Map<String, Double> before = browser.metrics();
        browser.evaluate("new Promise(measured => setTimeout(measured, 10000))");
        Map<String, Double> after = browser.metrics();
        ToDoubleFunction<String> spent = name -> after.getOrDefault(name, 0.0) - before.getOrDefault(name, 0.0);
        for (String time : List.of("ThreadTime", "ProcessTime")) {
            System.out.printf(
                    "page.300_nodes.percent_of_core.%s: %.1f%n",
                    time, 100 * spent.applyAsDouble(time) / spent.applyAsDouble("Timestamp"));
        }
    }
}
