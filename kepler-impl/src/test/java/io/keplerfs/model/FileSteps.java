package io.keplerfs.model;

import static io.keplerfs.model.Deployment.BUCKET;
import static io.keplerfs.model.Deployment.insist;
import static io.keplerfs.model.Deployment.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Versions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;

/** Operations on single files and versions, and the quota. Each returns what it has done. */
record FileSteps(Deployment deployment, Model model) {
    private static final String SSE = "x-amz-server-side-encryption";
    private static final List<List<String>> ENCRYPTION_HEADERS = List.of(
            List.of(),
            List.of(),
            List.of(SSE, "AES256"),
            List.of(SSE, "aws:kms", SSE + "-aws-kms-key-id", KeyFiles.SECOND));

    private interface Write<T> {
        T attempt(Optional<VersionId> earlier) throws KeplerException;
    }

    /** Repeats an indeterminate write with its id, so that it cannot appear later. Empty if a quota or the keys have refused it. */
    private <T> Optional<T> settle(Write<T> write) {
        AtomicReference<Optional<VersionId>> earlier = new AtomicReference<>(Optional.empty());
        return insist(() -> {
            try {
                return Optional.of(write.attempt(earlier.get()));
            } catch (IndeterminateException unknown) {
                earlier.set(Optional.of(unknown.version()));
                throw new UnavailableException(unknown.toString());
            } catch (ForbiddenException refused) {
                if (!refused.isQuotaExceeded()) {
                    model.noteRefusal(String.valueOf(refused.getMessage()));
                }
                return Optional.empty();
            }
        });
    }

    String put(Random random) {
        String key = Model.anyKey(random);
        Content content = Content.random(random);
        if (random.nextInt(5) == 0) {
            deployment.nodes.loseNextAnswer();
        }
        boolean stored = put(deployment.anyHealthyNode(random), key, content);
        return "put " + key + ", " + content + (stored ? "" : ", refused");
    }

    /** A node may hold on to a quota for a moment after its removal. So every put may be refused. */
    boolean put(KeplerCluster node, String key, Content content) {
        Optional<FileInfo> stored = settle(earlier -> node.bucket(BUCKET)
                .put(
                        key,
                        content.bytes(),
                        earlier.map(PutOptions.defaults()::retryOf).orElse(PutOptions.defaults())));
        stored.ifPresent(file -> record(file, content));
        return stored.isPresent();
    }

    /** Some of these files are public by their ACL, and some ask for encryption themselves. */
    String putOverS3(Random random) {
        String key = Model.anyKey(random);
        Content content = Content.random(random);
        S3Client s3 = deployment.s3(deployment.anyHealthy(random));
        String acl = random.nextBoolean() ? "public-read" : "private";
        List<String> encryption = Model.anyOf(ENCRYPTION_HEADERS, random);
        S3Answer answer = Deployment.answer(() -> s3.object("PUT", BUCKET, key)
                .header("x-amz-acl", acl)
                .headers(encryption.toArray(String[]::new))
                .body(content.bytes()));
        String done = "put over S3 " + key + ", " + content + ", " + acl + ", " + encryption;
        if (answer.status() != 200) {
            if (!answer.text("Code").contains("Quota")) {
                model.noteRefusal(answer.text("Message"));
            }
            return done + ", refused";
        }
        FileInfo file = insist(() -> deployment.bucket().find(key)).orElseThrow();
        assertThat(file.isEncrypted() || encryption.isEmpty())
                .as("%s is encrypted", key)
                .isTrue();
        record(file, content);
        return done;
    }

    private void record(FileInfo file, Content content) {
        assertThat(file.isEncrypted()
                        || new SettingSteps(deployment, BUCKET)
                                .read()
                                .encryptionKey()
                                .isEmpty())
                .as("%s is encrypted, as its bucket says", file.key())
                .isTrue();
        model.files.put(file.key(), content);
        model.versions.add(new Model.Version(file, content));
    }

    String delete(Random random) {
        String key = Model.anyKey(random);
        delete(deployment.anyHealthyNode(random), key);
        return "delete " + key;
    }

    void delete(KeplerCluster node, String key) {
        assertThat(settle(earlier -> node.bucket(BUCKET)
                        .delete(
                                key,
                                earlier.map(DeleteOptions.defaults()::retryOf).orElse(DeleteOptions.defaults()))))
                .as("a quota refuses no delete")
                .isPresent();
        model.files.remove(key);
    }

    /** Fills the quota, and runs another step while it is full. */
    String withFullQuota(Random random, Step other) throws Exception {
        KeplerCluster node = deployment.anyHealthyNode(random);
        settle(earlier -> ClusterAdmin.of(node).quotas().set(BUCKET, Quota.NONE.withBytes(0)));
        assertThat(put(node, Model.anyKey(random), new Content(new byte[1])))
                .as("a put beyond the quota")
                .isFalse();
        String done = other.run(random);
        settle(earlier -> ClusterAdmin.of(node).quotas().set(BUCKET, Quota.NONE));
        return "with a full quota: " + done;
    }

    /** Each acknowledged version has its bytes, unless the lifecycle rule covers it. */
    void checkVersions() {
        Bucket bucket = deployment.bucket();
        for (Model.Version version : model.versions) {
            FileInfo file = version.file();
            Optional<Content> found = insist(() -> read(bucket, file));
            if (found.isPresent() || !file.key().startsWith(Model.EXPIRING)) {
                assertThat(found).as("%s %s", file.key(), file.version()).hasValue(version.content());
            }
        }
    }

    /** Counts the versions that are stored compressed, of those that no lifecycle rule covers. */
    long countCompressed() {
        Versions versions = deployment.bucket().versions();
        return model.versions.stream()
                .map(Model.Version::file)
                .filter(file -> !file.key().startsWith(Model.EXPIRING))
                .map(file -> insist(() -> versions.snapshot(file.key(), file.version(), GetOptions.defaults())))
                .filter(SmallFiles::isCompressed)
                .count();
    }

    private static Optional<Content> read(Bucket bucket, FileInfo file) throws IOException {
        try (InputStream bytes =
                bucket.versions().snapshot(file.key(), file.version(), GetOptions.defaults()).stream()) {
            return Optional.of(new Content(bytes.readAllBytes()));
        } catch (NotFoundException expired) {
            return Optional.empty();
        }
    }

    void awaitExpiry() {
        patiently()
                .untilAsserted(() -> assertThat(deployment.bucket().versions().list(Model.EXPIRING))
                        .allMatch(FileVersion::newest));
    }
}
