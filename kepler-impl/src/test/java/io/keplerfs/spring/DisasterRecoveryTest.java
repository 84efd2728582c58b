package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.s3.LoopbackS3Server;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** An application that creates its bucket at the start loses its node, and follows the Java recipe of docs/operating/backup.md. */
@Tag("long")
class DisasterRecoveryTest {
    private static final SecretKey KEY = new SecretKeySpec(new byte[32], "AES");
    private static final BucketSettings STRICT = BucketSettings.DEFAULTS
            .withVersioning(BucketSettings.Versioning.ON)
            .withHolds()
            .withEncryption();

    @TempDir
    private Path home;

    @SuppressWarnings("ClosingStandardOutputStreams") // the copy only prints to the stream, and never closes it
    private void restore(KeplerCluster cluster) throws IOException {
        Target offsite = MirrorCopy.target(home.resolve("targets.json"), "offsite");
        try (MirrorCopy copy = MirrorCopy.open(cluster, "photos", offsite).withProgress(System.out::println)) {
            MirrorCopy.Report report =
                    copy.restore(MirrorCopy.RestoreOptions.defaults().withRequireFiles(true), finding -> {
                        if (finding.outcome().needsALook()) {
                            System.err.println(finding);
                        }
                    });
            if (!report.isClean()) {
                throw new IOException("the restore is incomplete: " + report.counts());
            }
        }
    }

    private void adopt(KeplerCluster cluster) throws IOException {
        Target offsite = MirrorCopy.target(home.resolve("targets.json"), "offsite");
        try (MirrorCopy copy = MirrorCopy.open(cluster, "photos", offsite)) {
            copy.adopt(false, System.err::println);
        }
        cluster.admin().mirrors().add("photos", "offsite", MirrorOptions.defaults());
    }

    @Test
    void theTestHasTheRecipesOfTheManual() throws IOException {
        String page = Files.readString(Path.of("../docs/operating/backup.md"));
        String source = Files.readString(Path.of("src/test/java/io/keplerfs/spring/DisasterRecoveryTest.java"));

        for (int start : new int[] {page.indexOf("Target offsite ="), page.lastIndexOf("Target offsite =")}) {
            String recipe = page.substring(start, page.indexOf("```", start))
                    .replace("Path.of(", "home.resolve(")
                    .replaceAll("//.*|\\s", "");

            assertThat(source.replaceAll("\\s", "")).contains(recipe);
        }
    }

    @Test
    void theBucketComesBackWithItsSettingsAndIsMirroredAgain() throws IOException {
        try (LoopbackS3Server server = LoopbackS3Server.start("kepler", home)) {
            server.createBucket("photos");
            Target target = server.target();
            Files.writeString(home.resolve("targets.json"), """
                    {"offsite": {"kind": "s3", "url": "%s", "accessKeyId": "%s", "secretAccessKey": "%s"}}""".formatted(
                            target.url(),
                            target.credentials().accessKeyId(),
                            target.credentials().secret()));

            application(target).run(context -> {
                KeplerCluster cluster = context.getBean(KeplerCluster.class);
                await().atMost(Applications.PATIENCE)
                        .ignoreExceptions()
                        .until(() -> cluster.bucketInfo("photos") != null);
                cluster.changeBucket("photos", created -> STRICT);
                cluster.bucket("photos").put("old", "from before".getBytes(UTF_8));
                cluster.admin().mirrors().add("photos", "offsite", MirrorOptions.defaults());
                awaitBackup(cluster, target);
            });
            application(target).run(context -> {
                KeplerCluster cluster = context.getBean(KeplerCluster.class);
                await().atMost(Applications.PATIENCE)
                        .ignoreExceptions()
                        .until(() -> cluster.bucketInfo("photos").settings().equals(BucketSettings.DEFAULTS));

                restore(cluster);
                adopt(cluster);

                BucketSettings settings = cluster.bucketInfo("photos").settings();
                assertThat(settings.holds()).isTrue();
                assertThat(cluster.bucket("photos").get("old")).asString(UTF_8).isEqualTo("from before");
                assertThat(cluster.bucket("photos").put("new", new byte[1]).isEncrypted())
                        .isTrue();
                awaitBackup(cluster, target);
            });
        }
    }

    /** Each one has a new node without any data. */
    private static ApplicationContextRunner application(Target target) {
        return Applications.inMemory()
                .withBean(
                        "keys",
                        KeplerOptionsCustomizer.class,
                        () -> node -> node.encryptionKeys(() -> Map.of("default", List.of(KEY))))
                .withPropertyValues(
                        "kepler.buckets=photos",
                        "kepler.targets.offsite.kind=s3",
                        "kepler.targets.offsite.url=" + target.url(),
                        "kepler.targets.offsite.access-key-id="
                                + target.credentials().accessKeyId(),
                        "kepler.targets.offsite.secret-access-key="
                                + target.credentials().secret());
    }

    private static void awaitBackup(KeplerCluster cluster, Target target) throws IOException {
        try (MirrorCopy copy = MirrorCopy.open(cluster, "photos", target)) {
            await().atMost(Applications.PATIENCE).ignoreExceptions().until(() -> {
                MirrorCopy.Report report = copy.verify(true, file -> {});
                return report.isClean() && report.completeAt().isPresent();
            });
        }
    }
}
