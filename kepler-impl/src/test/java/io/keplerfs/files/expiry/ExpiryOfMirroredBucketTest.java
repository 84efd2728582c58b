package io.keplerfs.files.expiry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Streams;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Expiry in an encrypted bucket with a mirror. Rounds run as if time had passed. */
@Tag("long")
class ExpiryOfMirroredBucketTest {
    private static final String KEY_ID = "mirror";
    private static final String SECRET = "a-made-up-secret-of-this-test";
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static KeplerNode offsite;
    private static KeplerNode node;

    @BeforeAll
    static void start() throws Exception {
        offsite = KeplerNode.start(KeplerOptions.inMemory("offsite", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(SECRET)
                .initialKey(KEY_ID, SECRET)
                .build());
        assertThat(offsite.awaitReady(PATIENCE)).isTrue();
        node = KeplerNode.start(KeplerOptions.inMemory("main", InMemoryNetwork.create())
                .httpPort(KeplerOptions.NO_HTTP)
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))))
                .targets(List.of(
                        Target.kepler("offsite", offsite.httpUri().orElseThrow().toString(), KEY_ID, SECRET)))
                .build());
        assertThat(node.awaitReady(PATIENCE)).isTrue();
    }

    @AfterAll
    static void stop() {
        node.close();
        offsite.close();
    }

    private static void round(String bucket, Duration ahead) throws IOException {
        ManualRounds.run(node.cluster(), bucket, Instant.now().plus(ahead));
    }

    private static List<String> keys(Bucket bucket) {
        return bucket.stream("")
                .map(FileInfo::key)
                .filter(key -> key.matches("tmp/.*|kept|later"))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"OFF, true", "ON, true", "ON, false"})
    void anExpiredFileIsAnOrdinaryDeleteForTheMirror(Versioning versioning, boolean passesDeletes) throws IOException {
        String name = "box-" + (versioning == Versioning.ON ? "versioned-" : "") + passesDeletes;
        KeplerCluster cluster = node.cluster();
        cluster.createBucket(
                name,
                ManualRounds.postponed(BucketSettings.DEFAULTS
                        .withVersioning(versioning)
                        .withEncryption()
                        .withExpiryRules(List.of(
                                ExpiryRule.files("tmp/", HOUR),
                                ExpiryRule.oldVersions("", HOUR),
                                ExpiryRule.uploads("", HOUR)))));
        offsite.cluster().createBucket(name, BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
        Bucket bucket = cluster.bucket(name);
        Bucket copies = offsite.cluster().bucket(name);
        bucket.put("tmp/small", new byte[10]);
        bucket.put("tmp/large", new byte[200_000]);
        bucket.copy("tmp/large", "kept", PutOptions.defaults());
        bucket.beginParts("unfinished", PutOptions.defaults()).put(1, new byte[10]);
        ClusterAdmin.of(cluster)
                .mirrors()
                .add(name, "offsite", MirrorOptions.defaults().withDeletes(passesDeletes));
        await().atMost(PATIENCE).until(() -> keys(copies).size() == 3);

        for (int hours = 2; hours <= 6; hours += 2) { // the files, their versions, their markers
            round(name, HOUR.multipliedBy(hours));
        }
        assertThat(bucket.versions().list(""))
                .map(version -> version.file().key())
                .containsExactly("kept");
        assertThat(bucket.partUploads().list("")).isEmpty();
        assertThat(bucket.get("kept")).isEqualTo(new byte[200_000]);
        assertThat(bucket.put("later", new byte[1]).isEncrypted()).isTrue();

        List<String> expected =
                passesDeletes ? List.of("kept", "later") : List.of("kept", "later", "tmp/large", "tmp/small");
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(keys(copies)).isEqualTo(expected));
        assertThat(Streams.stream(copies.versions().list("tmp/")).filter(version -> !version.marker()))
                .as("the mirror keeps what has expired")
                .hasSize(2)
                .allMatch(version -> version.file().isEncrypted());
    }
}
