package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Salvage;
import io.keplerfs.admin.Salvage.Outcome;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A rebuild needs no key, and its files open with the key of the lost cluster. */
@Tag("long")
class EncryptedSalvageTest {
    private static final SecretKey KEY = new SecretKeySpec(random(32), "AES");
    private static final PutOptions PUT = PutOptions.defaults();
    private static final String PUBLIC = """
            {"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"*"}]}""";

    @TempDir
    private Path home;

    private KeplerNode start(String name, boolean hasKey) throws IOException {
        KeplerOptions.Builder options =
                KeplerOptions.local(name, home.resolve(name)).httpPort(0);
        return KeplerNode.start(
                (hasKey ? options.encryptionKeys(() -> Map.of("default", List.of(KEY))) : options).build());
    }

    private static byte[] random(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    /** Returns whether each file is encrypted. Its content follows from its size. */
    private static Map<FileInfo, Boolean> fill(KeplerCluster cluster, Versioning versioning) throws IOException {
        Map<FileInfo, Boolean> files = new LinkedHashMap<>();
        cluster.createBucket("secret", BucketSettings.DEFAULTS.withVersioning(versioning));
        Bucket bucket = cluster.bucket("secret");
        files.put(bucket.put("from-before", random(50)), false);
        cluster.changeBucket("secret", BucketSettings::withEncryption);
        FileInfo older = bucket.put("small", random(99));
        if (versioning == Versioning.ON) {
            files.put(older, true);
        }
        for (int size : List.of(0, 100, 200_000)) {
            files.put(bucket.put(size == 100 ? "small" : "of-" + size, random(size)), true);
        }
        PartUpload upload = bucket.beginParts("parts", PUT);
        upload.put(1, Arrays.copyOf(random(100_001), 7));
        upload.put(2, Arrays.copyOfRange(random(100_001), 7, 100_001));
        files.put(upload.complete(PUT), true);
        files.put(bucket.copy("parts", "copy", PUT), true);
        return files;
    }

    @Test
    void aBucketThatExistsStaysClosedAndEncryptsUntilTheSettingsAreAskedFor() throws IOException {
        try (KeplerNode lost = start("lost", false)) {
            lost.cluster().createBucket("docs", BucketSettings.DEFAULTS.withNote("s3.policy", PUBLIC));
            lost.cluster().bucket("docs").put("a", random(9), PUT.withNotes(Notes.NONE.with("s3.acl", "READ:*all")));
        }
        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh", true)) {
            KeplerCluster cluster = fresh.cluster();
            BucketSettings closed = BucketSettings.DEFAULTS.withEncryption();
            cluster.createBucket("docs", closed);

            salvage.restoreInto(cluster, result -> {});

            assertThat(cluster.bucketInfo("docs").settings()).isEqualTo(closed);
            assertThat(salvage.summary().unreadable())
                    .singleElement()
                    .asString()
                    .contains("s3.policy");
            assertThat(cluster.bucket("docs").find("a").orElseThrow().notes().pairs())
                    .containsOnlyKeys("s3.encryption");
            assertThat(cluster.bucket("docs").get("a")).isEqualTo(random(9));

            salvage.restoreWithSettingsInto(cluster, result -> {});
            assertThat(cluster.bucketInfo("docs").settings()).isEqualTo(closed.withNote("s3.policy", PUBLIC));
        }
    }

    @Test
    void aClusterWithOtherKeysGetsTheEncryptionAndNoPlainFile() throws IOException {
        try (KeplerNode lost = start("lost", false)) {
            lost.cluster().createBucket("docs").put("a", random(9));
            lost.cluster().changeBucket("docs", settings -> settings.withEncryption("payroll"));
        }
        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh", true)) {
            List<Salvage.Result> results = new ArrayList<>();
            salvage.restoreInto(fresh.cluster(), results::add);

            assertThat(results)
                    .singleElement()
                    .matches(result -> result.detail().contains("lacks its key 'payroll'"));
            assertThat(fresh.cluster().bucket("docs").find("a")).isEmpty();
            assertThat(fresh.cluster().bucketInfo("docs").settings().encryptionKey())
                    .contains("payroll");
        }
    }

    @ParameterizedTest
    @CsvSource({"OFF", "ON"})
    void plainFilesWaitForTheKeyAndAllComeBackEncrypted(Versioning versioning) throws IOException {
        Map<FileInfo, Boolean> files;
        try (KeplerNode lost = start("lost", true)) {
            files = fill(lost.cluster(), versioning);
        }
        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh", false)) {
            List<Salvage.Result> results = new ArrayList<>();
            salvage.restoreInto(fresh.cluster(), results::add);

            assertThat(results).hasSize(files.size()).allSatisfy(result -> {
                assertThat(result.outcome()).isEqualTo(Outcome.INCOMPLETE);
                assertThat(result.detail()).contains("lacks its key 'default'");
            });
            assertThat(fresh.cluster().bucketInfo("secret").settings().encryptionKey())
                    .isPresent();

            results.clear();
            salvage.restoreAsDrill(home.resolve("drill"), results::add);
            assertThat(results).hasSize(files.size()).allSatisfy(result -> {
                assertThat(result.outcome()).isEqualTo(Outcome.RESTORED);
                assertThat(result.detail().contains("cannot decrypt"))
                        .isEqualTo(result.file().isEncrypted());
            });
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh", true);
                KeplerCluster remote =
                        KeplerCluster.connect(fresh.httpUri().orElseThrow().toString())) {
            for (Outcome expected : List.of(Outcome.RESTORED, Outcome.ALREADY_PRESENT)) {
                List<Salvage.Result> results = new ArrayList<>();
                salvage.restoreInto(remote, results::add);
                assertThat(results).hasSize(files.size()).allMatch(result -> result.outcome() == expected);
            }
        }

        try (KeplerNode fresh = start("fresh", true)) {
            Bucket bucket = fresh.cluster().bucket("secret");
            for (Map.Entry<FileInfo, Boolean> entry : files.entrySet()) {
                FileInfo file = entry.getKey();
                FileSnapshot found = versioning == Versioning.ON
                        ? bucket.versions().snapshot(file.key(), file.version(), GetOptions.defaults())
                        : bucket.snapshot(file.key(), GetOptions.defaults());
                try (InputStream in = found.stream()) {
                    assertThat(Arrays.mismatch(in.readAllBytes(), random((int) file.sizeBytes())))
                            .as(file.key())
                            .isEqualTo(-1);
                }
                assertThat(found.info().isEncrypted()).as(file.key()).isTrue();
            }
            assertThat(bucket.put("new", random(1)).isEncrypted()).isTrue();
        }
    }
}
