package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Salvage;
import io.keplerfs.text.S3Notes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A rebuild of a versioned log stores about as many bytes and references as the lost node had. */
@Tag("long")
class LogSalvageTest {

    enum Encryption {
        NONE,
        FROM_THE_START,
        AFTER_THE_LAST_LINE
    }

    @TempDir
    private Path home;

    private long sentBytes;

    private KeplerNode start(String name) throws IOException {
        return KeplerNode.start(KeplerOptions.local(name, home.resolve(name))
                .httpPort(0)
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))))
                .build());
    }

    private static void fill(KeplerCluster cluster, Encryption encryption) throws IOException {
        BucketSettings versioned = BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON);
        cluster.createBucket("logs", encryption == Encryption.FROM_THE_START ? versioned.withEncryption() : versioned);
        Bucket logs = cluster.bucket("logs");
        Random random = new Random(1);
        for (int number = 0; number < 150; number++) {
            byte[] line = new byte[number % 100 < 2 ? 70_000 : 200];
            random.nextBytes(line);
            logs.append("log", line, PutOptions.defaults().withMetadata("tens", "" + number / 10));
        }
        // These three begin alike, but an append cannot write the second or the third.
        byte[] other = new byte[20_002];
        logs.put("other", new byte[20_000], PutOptions.defaults().withMetadata("dropped", "later"));
        logs.put("other", new byte[20_001]);
        other[20_000] = 1;
        logs.put("other", other);
        if (encryption == Encryption.AFTER_THE_LAST_LINE) {
            cluster.changeBucket("logs", BucketSettings::withEncryption);
        }
    }

    private static List<Object> describe(Bucket logs) throws IOException {
        return describe(logs, false);
    }

    /** @param asPlain whether to leave out the notes that the encryption of a plain file adds */
    private static List<Object> describe(Bucket logs, boolean asPlain) throws IOException {
        List<Object> all = new ArrayList<>();
        for (FileVersion version : logs.versions().list("")) {
            FileInfo file = version.file();
            FileSnapshot snapshot = logs.versions().snapshot(file.key(), file.version(), GetOptions.defaults());
            try (InputStream content = snapshot.stream(0, file.sizeBytes())) {
                all.add(List.of(
                        file.version(),
                        file.contentType(),
                        file.metadata(),
                        asPlain ? file.notes().without(S3Notes.ENCRYPTION).without(S3Notes.MULTIPART) : file.notes(),
                        Arrays.hashCode(content.readAllBytes())));
            }
        }
        return all;
    }

    private long number(String node, String query) throws SQLException {
        try (Connection database = DriverManager.getConnection(
                        "jdbc:sqlite:" + home.resolve(node).resolve("meta.db"));
                Statement statement = database.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getLong(1);
        }
    }

    /** Counts the bytes of the streams that a cluster, its buckets and their uploads are given. */
    private <T> T counting(Class<T> type, T real) {
        return Reflection.newProxy(type, (self, method, arguments) -> {
            if (arguments != null && arguments.length > 1 && arguments[1] instanceof InputStream content) {
                byte[] bytes = content.readAllBytes();
                sentBytes += bytes.length;
                arguments[1] = new ByteArrayInputStream(bytes);
            }
            try {
                Object result = method.invoke(real, arguments);
                if (result instanceof PartUpload upload) {
                    return counting(PartUpload.class, upload);
                }
                return result instanceof Bucket bucket ? counting(Bucket.class, bucket) : result;
            } catch (InvocationTargetException failed) {
                throw Objects.requireNonNull(failed.getCause());
            }
        });
    }

    @Test
    void aLongerVersionGetsNoTypeFromItsName() throws IOException {
        try (KeplerNode lost = start("lost")) {
            lost.cluster().createBucket("logs", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            lost.cluster().bucket("logs").put("a.log", new byte[300_000]);
            lost.cluster().bucket("logs").put("a.log", new byte[300_001]);
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh")) {
            fresh.cluster()
                    .createBucket(
                            "logs",
                            BucketSettings.DEFAULTS
                                    .withVersioning(BucketSettings.Versioning.ON)
                                    .withEncryption());
            salvage.restoreInto(fresh.cluster(), result -> {});

            assertThat(fresh.cluster().bucket("logs").versions().list(""))
                    .extracting(version -> version.file().contentType())
                    .containsExactly(FileInfo.DEFAULT_CONTENT_TYPE, FileInfo.DEFAULT_CONTENT_TYPE);
        }
    }

    @Test
    void anEncryptedLogIsNotSentAgainWhereItsEndWasEncryptedAnew() throws IOException {
        List<Object> expected;
        try (KeplerNode lost = start("lost")) {
            lost.cluster()
                    .createBucket(
                            "logs",
                            BucketSettings.DEFAULTS
                                    .withVersioning(BucketSettings.Versioning.ON)
                                    .withEncryption());
            Bucket logs = lost.cluster().bucket("logs");
            for (int number = 0; number <= 20; number++) {
                logs.append("log", new byte[number == 0 ? 300_000 : 5_000]);
            }
            expected = describe(logs);
        }

        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh");
                KeplerCluster remote =
                        KeplerCluster.connect(fresh.httpUri().orElseThrow().toString())) {
            salvage.restoreInto(counting(KeplerCluster.class, remote), result -> {});

            assertThat(describe(fresh.cluster().bucket("logs"))).isEqualTo(expected);
            assertThat(sentBytes).isBetween(400_000L, 500_000L);
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachVersionComesBackAndCostsOnlyItsNewBytes(Encryption encryption) throws IOException, SQLException {
        List<Object> expected;
        try (KeplerNode lost = start("lost")) {
            fill(lost.cluster(), encryption);
            expected = describe(lost.cluster().bucket("logs"));
        }
        try (Salvage salvage = Salvage.open(List.of(home.resolve("lost")));
                KeplerNode fresh = start("fresh");
                KeplerCluster remote =
                        KeplerCluster.connect(fresh.httpUri().orElseThrow().toString())) {
            List<Salvage.Outcome> outcomes = new ArrayList<>();
            salvage.restoreInto(remote, result -> outcomes.add(result.outcome()));

            assertThat(outcomes).hasSize(153).containsOnly(Salvage.Outcome.RESTORED);
            Bucket logs = fresh.cluster().bucket("logs");
            assertThat(describe(logs, encryption == Encryption.AFTER_THE_LAST_LINE))
                    .isEqualTo(expected);
            assertThat(logs.versions().list(""))
                    .allMatch(version -> version.file().isEncrypted() == (encryption != Encryption.NONE));
        }
        String bytes = "SELECT sum(size) FROM chunks";
        assertThat(number("fresh", bytes)).isLessThan(2 * number("lost", bytes));
        assertThat(number("fresh", "SELECT count(*) FROM chunk_refs")).isLessThan(100);
    }
}
