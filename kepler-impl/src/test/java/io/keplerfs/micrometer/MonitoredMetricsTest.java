package io.keplerfs.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.TlsFiles;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.net.OpenSsl;
import io.keplerfs.values.Target;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The alert rules and the dashboard name only metrics and labels that a node has. */
class MonitoredMetricsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    /** Some metrics exist only with a certificate, a second member, a quota, a mirror or a request. */
    @Test
    void aNodeThatUsesEverythingHasTheirMetrics() throws Exception {
        TlsFiles tls = new OpenSsl(directory).issue("IP:127.0.0.1");
        try (KeplerNode node = start("a", tls, List.of(), List.of());
                KeplerNode other =
                        start("b", tls, List.of("127.0.0.1:" + node.address().gossipPort()), List.of(refusing(node)))) {
            assertThat(other.awaitReady(PATIENCE)).isTrue();
            HttpURLConnection s3 =
                    (HttpURLConnection) node.s3Uri().orElseThrow().toURL().openConnection();
            assertThat(s3.getResponseCode()).isPositive();
            s3.disconnect();
            node.cluster().createBucket("limited");
            ClusterAdmin.of(node.cluster())
                    .quotas()
                    .set("limited", Quota.NONE.withBytes(1).withFiles(1));
            ClusterAdmin.of(other.cluster()).mirrors().add("limited", "copy", MirrorOptions.defaults());

            await().atMost(PATIENCE).untilAsserted(() -> MonitoringFiles.assertNamesAreIn(scrapeOfMicrometer(node)));
        }
    }

    /** A mirror has its metrics also while its target refuses the key. */
    private static Target refusing(KeplerNode node) {
        return Target.s3("copy", node.s3Uri().orElseThrow().toString(), "unknown", "unknown")
                .withBucket("copy");
    }

    private KeplerNode start(String label, TlsFiles tls, List<String> seeds, List<Target> targets) throws IOException {
        return KeplerNode.start(KeplerOptions.local(label, directory.resolve(label))
                .httpPort(0)
                .fsync(false)
                .seeds(seeds)
                .targets(targets)
                .clusterSecret("correct horse battery staple")
                .nodeTls(tls.certificate(), tls.key(), tls.authorities().orElseThrow())
                .httpAccess(access -> access.withPublicMetrics(true))
                .s3(s3 -> s3.withPort(0))
                .build());
    }

    /** It has all that /metrics has, and the timers. */
    private static String scrapeOfMicrometer(KeplerNode node) throws IOException {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        URL file =
                node.httpUri().orElseThrow().resolve("/v1/files/timed/missing").toURL();
        assertThatThrownBy(() -> file.openStream().close()).isInstanceOf(IOException.class);
        try (KeplerMeters meters = new KeplerMeters(node)) {
            meters.bindTo(registry);
            node.cluster().bucket("timed").find("a call");
            return registry.scrape();
        }
    }
}
