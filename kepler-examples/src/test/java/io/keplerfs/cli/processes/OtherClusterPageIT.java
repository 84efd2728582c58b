package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Another cluster gets the address of an open web console, as when a forwarded port leads to staging next. */
@Tag("long")
class OtherClusterPageIT {
    private static final String SECRET = "correct horse battery staple 42";
    private static final String ROOT = Credentials.root(SECRET).bearerToken();

    @Test
    void theOtherClusterGetsNeitherTheKeyNorTheFiles(@TempDir Path first, @TempDir Path second) throws Exception {
        ToolCheck.program("chromium");
        Map<String, String> settings = Map.of("CLUSTER_SECRET", SECRET, "INITIAL_BUCKETS", "box");
        try (Daemons own = Daemons.start(first, 1, settings);
                Daemons other = Daemons.prepare(second, 1, settings);
                Browser browser = new Browser(own.all())) {
            browser.open(own.a().url() + "/#/files/box/").signIn(ROOT).awaitElement(".empty");
            own.a().kill();
            browser.awaitText(".banner", "No node answers");
            Queue<String> callsWithKey = new ConcurrentLinkedQueue<>();
            browser.devTools.on("Network.requestWillBeSent", event -> {
                JsonObject request = event.getAsJsonObject("request");
                if (request.toString().contains(ROOT)) {
                    callsWithKey.add(request.get("url").getAsString());
                }
            });

            other.a().with("HTTP_PORT", Integer.toString(own.a().port("HTTP_PORT")));
            other.startAll();
            browser.drop(Files.writeString(first.resolve("salaries"), "high"))
                    .evaluate("dispatchEvent(new Event('focus')), probe.controls('Try now')[0]?.click()");
            browser.awaitTrue("/Another cluster|All uploads are done/.test(probe.text('body'))");
            browser.reload().awaitElement(".sign-in, .browse");

            assertThat(callsWithKey).isEmpty();
            try (KeplerCluster cluster = other.a().connect()) {
                assertThat(cluster.bucket("box").list("")).isEmpty();
            }
            browser.signIn(ROOT).awaitText(".buckets", "box");
        }
    }
}
