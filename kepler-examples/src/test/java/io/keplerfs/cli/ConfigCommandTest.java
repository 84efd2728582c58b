package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.text.TextFile;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code kepler config} against real nodes without a cluster secret. The file comes from an embedded node. */
@Tag("long")
class ConfigCommandTest {
    private static final String PASSPHRASE = "a passphrase # of \"some\" length";

    @TempDir
    private Path home;

    private Terminal.Result config(Terminal terminal, String... words) {
        return terminal.run(Stream.concat(
                        Stream.of(
                                "config",
                                "--passphrase-file",
                                home.resolve("passphrase").toString()),
                        Stream.concat(
                                Stream.of(words),
                                Stream.of(home.resolve("site.config").toString())))
                .toArray(String[]::new));
    }

    private KeplerNode start(String name, List<Target> targets) throws IOException {
        return KeplerNode.start(KeplerOptions.inMemory(name, InMemoryNetwork.create())
                .dataDirectory(home.resolve(name))
                .httpPort(0)
                .targets(targets)
                .build());
    }

    @Test
    void noMistakeOfTheOperatorHarmsABackup() throws IOException {
        Path file = home.resolve("site.config");
        try (KeplerNode offsite = start("offsite", List.of())) {
            offsite.cluster().createBucket("photos", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            Bucket copies = offsite.cluster().bucket("photos");
            List<Target> targets = List.of(
                    Target.kepler("offsite", offsite.httpUri().orElseThrow().toString(), "", ""));
            try (KeplerNode old = start("old", targets)) {
                old.cluster().createBucket("photos").put("a", new byte[1]);
                old.cluster().admin().mirrors().add("photos", "offsite", MirrorOptions.defaults());
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> copies.find("a").isPresent());
                ConfigBackup.of(old.cluster()).write(file, PASSPHRASE);
                ConfigBackup.of(old.cluster()).write(file, PASSPHRASE);
            }
            String written = Files.readString(file);
            assertThat(TextFile.isOpenToOthers(file)).isFalse();
            try (KeplerNode fresh = start("fresh", targets)) {
                Supplier<Terminal> terminal = () -> new Terminal().calling(fresh);
                Files.writeString(home.resolve("passphrase"), "another passphrase of some length");
                assertEnds(config(terminal.get(), "apply"), 2, "passphrase is wrong");
                Files.writeString(
                        home.resolve("passphrase"),
                        "# of the backup\r\n" + PASSPHRASE + " \r\n",
                        StandardCharsets.UTF_16);
                assertEnds(config(terminal.get(), "apply"), 2, "passphrase: it is no text in UTF-8");
                Files.writeString(home.resolve("passphrase"), "\ufeff# of the backup\r\n" + PASSPHRASE + " \r\n");
                assertEnds(config(terminal.get(), "export"), 4, "another cluster");
                assertEnds(config(terminal.get(), "apply", "--restore"), 2, "--targets");
                assertEnds(config(terminal.get(), "apply", "--without-files", "--dry-run"), 0, "2 to add");
                assertEnds(
                        config(terminal.get().watched().withInput("n\n"), "apply", "--without-files"),
                        1,
                        "add bucket photos");
                assertThat(fresh.cluster().buckets()).isEmpty();

                assertEnds(config(terminal.get(), "apply", "--without-files"), 1, "wait mirror of photos to offsite");
                await().atMost(Duration.ofMinutes(1))
                        .until(() ->
                                fresh.cluster().admin().mirrors().list().get(0).state()
                                        == FollowerStatus.State.STOPPED);
            }
            assertThat(copies.find("a")).isPresent();
            assertThat(file).hasContent(written);
        }
    }

    private static void assertEnds(Terminal.Result result, int exitCode, String text) {
        assertThat(result.out() + result.err()).contains(text).doesNotContain(PASSPHRASE);
        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
    }
}
