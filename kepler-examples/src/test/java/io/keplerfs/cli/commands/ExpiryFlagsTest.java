package io.keplerfs.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.Terminal;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExpiryFlagsTest {
    @Test
    void aRuleIsTriedSetListedAndCleared() throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            Terminal terminal = new Terminal().calling(node);
            KeplerCluster cluster = node.cluster();
            cluster.createBucket("box", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            Bucket bucket = cluster.bucket("box");
            FileInfo file = bucket.put("tmp/a", new byte[1]);
            bucket.delete("tmp/a");
            bucket.versions().delete("tmp/a", file.version(), DeleteOptions.defaults());

            assertThat(terminal.run(
                                    "buckets",
                                    "--expire",
                                    "box/tmp/",
                                    "--after",
                                    "2h",
                                    "--of",
                                    "old-versions",
                                    "--dry-run")
                            .out())
                    .contains("would delete box/tmp/a");
            for (String bad : List.of(
                    "--expire box",
                    "--expire box --after 5s",
                    "--expire box --after 6M",
                    "--expire box --after 1d6M",
                    "--of files",
                    "--dry-run",
                    "--expire box --after 1h --dry-run --delete box")) {
                assertThat(terminal.run(("buckets " + bad).split(" ")).exitCode())
                        .as(bad)
                        .isEqualTo(2);
            }
            assertThat(cluster.bucketInfo("box").settings().expiry()).isEmpty();

            assertThat(terminal.run("buckets", "--expire", "box/tmp/", "--after", "120m")
                            .exitCode())
                    .isZero();
            cluster.changeBucket("box", settings -> settings.withExpiry("/".repeat(1000), Duration.ofDays(1)));
            assertThat(terminal.run("buckets").out())
                    .as("a note too long for the listing")
                    .contains("files of box/tmp/ expire after 2h");

            assertThat(terminal.run("buckets", "--clear-expiry", "box/tmp").exitCode())
                    .isNotZero();
            assertThat(terminal.run("buckets", "--clear-expiry", "box/tmp/").exitCode())
                    .isZero();
            assertThat(cluster.bucketInfo("box").settings().expiry()).hasSize(1);
        }
    }

    @Test
    void aNewRuleSaysWhatItDeletesAndOnlyAPersonIsAsked() throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            KeplerCluster cluster = node.cluster();
            Bucket bucket = cluster.createBucket("box");
            for (String key : List.of("tmp/a", "tmp/b", "other")) {
                bucket.put(key, new byte[1]);
            }
            Terminal person = new Terminal().calling(node).watched();

            Terminal.Result refused = expire(person.withInput("\n"), "box/tmp/ --after 2h");
            assertThat(refused.exitCode()).isEqualTo(4);
            assertThat(refused.err())
                    .contains("will delete 2 existing files of box/tmp/: 0 now, and 2 at the age of 2h", "[y/N]");
            assertThat(cluster.bucketInfo("box").settings().expiry()).isEmpty();

            assertThat(expire(person.withInput("y\n"), "box/tmp/ --after 2h").exitCode())
                    .isZero();
            for (String unasked :
                    List.of("box/tmp/ --after 2h", "box/none/ --after 2h", "box/tmp/a --after 1h --yes")) {
                assertThat(expire(person, unasked).err()).as(unasked).doesNotContain("[y/N]");
            }
            assertThat(expire(new Terminal().calling(node), "box --after 9h").err())
                    .contains("3 existing files")
                    .doesNotContain("[y/N]");
            assertThat(cluster.bucketInfo("box").settings().expiry()).hasSize(4);
        }
    }

    private static Terminal.Result expire(Terminal terminal, String rule) {
        return terminal.run(("buckets --expire " + rule).split(" "));
    }
}
