package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.jdbc.KeplerOutbox;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.values.Disks;
import io.keplerfs.values.Target;
import java.io.InputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Writes through a real node with a temporary disk to a target with the API of S3. The platform simulation has the failures. */
@Tag("long")
class TemporaryDisksTest {
    private static final String SECRET = "5b1d0c9e7f3a48b6a2c4d8e0f1739a6b5c7d2e90";
    private static final int BYTES_PER_SECOND = 1 << 20;

    @Test
    void aRemoteClientWaitsForTheTargetAndALargeFileMayOutlastItsTimeout(@TempDir Path directory) throws Exception {
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            offsite.cluster()
                    .createBucket("files", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
            Bucket copies = offsite.cluster().bucket("files");
            Target target = Target.s3(
                            "offsite",
                            offsite.s3().endpoint().toString(),
                            offsite.s3().keyId(),
                            offsite.s3().secret())
                    .withBytesPerSecond(BYTES_PER_SECOND);
            KeplerOptions options = KeplerOptions.builder()
                    .dataDirectory(directory)
                    .httpPort(0)
                    .gossipPort(0)
                    .transferPort(0)
                    .clusterSecret(SECRET)
                    .buckets(List.of("files"))
                    .targets(List.of(target))
                    .disks(Disks.TEMPORARY)
                    .backup("offsite")
                    .build();

            try (KeplerNode node = KeplerNode.start(options);
                    KeplerCluster remote =
                            KeplerCluster.connect(node.httpUri().orElseThrow().toString(), Credentials.root(SECRET))) {
                assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();

                // The bandwidth keeps the feed from being in time by chance.
                byte[] slow = new byte[BYTES_PER_SECOND / 2];
                remote.bucket("files").put("remote", slow);
                assertThat(copies.exists("remote")).isTrue();
                remote.bucket("files").delete("remote");
                assertThat(copies.exists("remote")).isFalse();

                byte[] large = new byte[5 * BYTES_PER_SECOND];
                new Random(1).nextBytes(large);
                PutOptions hasty = PutOptions.defaults().withTimeout(Duration.ofSeconds(3));
                node.cluster().bucket("files").put("large", large, hasty);
                assertThat(copies.get("large")).isEqualTo(large);

                assertRefusesOutbox(node.cluster());
                assertRefusesOutbox(remote);
                assertThat(remote.bucket("files").beginParts("plain", hasty).id())
                        .isNotEmpty();
            }
        }
    }

    /** The end of all instances would lose the content of a committed row. */
    private static void assertRefusesOutbox(KeplerCluster cluster) throws SQLException {
        DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID());
        try (Connection transaction = database.getConnection()) {
            KeplerOutbox.createTable(database);
            transaction.setAutoCommit(false);
            try (KeplerOutbox outbox = KeplerOutbox.start(database, cluster)) {
                assertThatThrownBy(() ->
                                outbox.put(transaction, cluster.bucket("files"), "a", InputStream.nullInputStream()))
                        .hasMessageContaining("the outbox needs lasting disks");
            }
        }
    }
}
