package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of docs/operating/backup.md#with-an-export word for word. Only the address is that of the test. */
@Tag("long")
class SiteLossPageIT {
    private static final Quota QUOTA = Quota.NONE.withBytes(1_000_000);

    @TempDir
    private Path home;

    private final Queue<String> commands = new ArrayDeque<>();
    private final StringBuilder printed = new StringBuilder();
    private final Queue<String> events = new ConcurrentLinkedQueue<>();

    @Test
    void aClientGoesOnAtTheNewSiteWithItsOldKey() throws Exception {
        commands.addAll(BackupPage.EXPORT.commands());
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            events.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
        try (KeplerNode offsite = KeplerNode.start(KeplerOptions.inMemory("offsite", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            offsite.cluster().createBucket("photos", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            writePrivate("keys", "default " + Base64.getEncoder().encodeToString(new byte[32]));
            writePrivate("targets.json", """
                {"offsite": {"kind": "kepler", "url": "%s"},
                 "hook": {"kind": "webhook", "url": "http://127.0.0.1:%d", "secret": "the secret of the receiver"}}
                """.formatted(
                    offsite.httpUri().orElseThrow(), receiver.getAddress().getPort()));
            recover(beforeTheLoss(), offsite.cluster().bucket("photos"));
        } finally {
            receiver.stop(0);
        }
        assertThat(commands).isEmpty();
        BackupPage.EXPORT.assertShows(printed);
    }

    private Credentials beforeTheLoss() throws Exception {
        try (Daemons old = start("old", 1);
                KeplerCluster cluster = old.a().connect()) {
            cluster.changeBucket("photos", settings -> settings.withEncryption().withVersioning(Versioning.ON));
            cluster.bucket("photos").put("before.jpg", new byte[] {7});
            ClusterAdmin admin = cluster.admin();
            admin.quotas().set("photos", QUOTA);
            admin.mirrors().add("photos", "offsite", MirrorOptions.defaults());
            admin.mirrors().addWebhook("photos", "hook", List.of(EventFilter.ALL.withSuffix(".jpg")));
            AccessKeys.Created key = admin.accessKeys()
                    .create(AccessKeyOptions.named("app")
                            .withRights(Rights.NONE.with(Right.READ, "photos").with(Right.WRITE, "photos")));
            run(old, "(umask");
            assertThat(run(old, "kepler config export")).contains("1 bucket and 1 access key");
            await().atMost(Daemons.PATIENCE)
                    .until(() -> admin.mirrors().list().stream()
                            .allMatch(one -> one.state() == FollowerStatus.State.FOLLOWING));
            old.a().kill();
            return key.credentials();
        }
    }

    private void recover(Credentials oldKey, Bucket copies) throws Exception {
        assertThat(commands.remove()).isEqualTo("TARGETS_FILE=targets.json kepler node");
        try (Daemons fresh = start("new", 3);
                KeplerCluster client = KeplerCluster.connect(fresh.b().url(), oldKey)) {
            run(fresh, "kepler status");
            assertThat(run(fresh, "kepler config apply"))
                    .contains("files: 1 restored", "6 added, 0 kept, 0 waiting, 0 failed");
            assertThat(run(fresh, "kepler config export")).contains("1 bucket and 1 access key");
            assertThat(client.bucket("photos").get("before.jpg")).containsExactly(7);
            assertThat(client.admin().quotas().usage("photos").quota()).isEqualTo(QUOTA);
            client.bucket("photos").put("after.jpg", new byte[1]);
            await().atMost(Daemons.PATIENCE)
                    .until(() -> copies.find("after.jpg").isPresent()
                            && events.stream().anyMatch(event -> event.contains("after.jpg")));
            assertThat(copies.find("after.jpg").orElseThrow().isEncrypted()).isTrue();
            assertThat(copies.find("before.jpg")).isPresent();
        }
    }

    /** Each site has its own cluster secret. */
    private Daemons start(String site, int nodes) throws IOException {
        writePrivate("secret", "the-cluster-secret-of-the-site-" + site);
        return Daemons.start(
                Files.createDirectory(home.resolve(site)),
                nodes,
                Map.of(
                        "INITIAL_BUCKETS",
                        "photos",
                        "CLUSTER_SECRET_FILE",
                        home.resolve("secret").toString(),
                        "S3_KEY_FILE",
                        home.resolve("keys").toString(),
                        "TARGETS_FILE",
                        home.resolve("targets.json").toString()));
    }

    private void writePrivate(String name, String text) throws IOException {
        Files.move(
                Files.writeString(Files.createTempFile(home, name, ""), text),
                home.resolve(name),
                StandardCopyOption.REPLACE_EXISTING);
    }

    private String run(Daemons site, String start) throws IOException, InterruptedException {
        String line = commands.remove();
        assertThat(line).startsWith(start).matches("kepler .* --url http://127.0.0.1:3001|\\(umask .*");
        String output = RecoveryPage.shell(
                home,
                line.replace("http://127.0.0.1:3001", site.a().url()),
                Map.of("CLUSTER_SECRET_FILE", home.resolve("secret").toString()));
        printed.append(output);
        return output;
    }
}
