package io.keplerfs.model;

import static io.keplerfs.model.Deployment.BUCKET;
import static io.keplerfs.model.Deployment.insist;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.encryption.WrappedKey;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** Tries which nodes can decrypt which files. A node unwraps the data key when it opens a file, so a large one is not read. */
record KeyCheck(Deployment deployment) {
    private static final int SMALL_BYTES = 16_000;

    /** The file is readable through each node that has the cluster's keys. If it is encrypted, it is not readable without one. */
    void check(FileInfo file, String after) {
        if (file.isEncrypted()) {
            assertThat(WrappedKey.in(file.notes()).orElseThrow().name())
                    .as("the key that protects the data key of %s, %s", file.key(), after)
                    .isNotEmpty();
            assertThat(failureAtAnyReader(file)).as("a failed read %s", after).isEmpty();
        }
    }

    void checkFiles(String after) {
        encryptedFiles(BUCKET).forEach(file -> check(file, after));
    }

    /** Also the older versions, and the buckets of earlier drills. */
    void checkEveryVersion(int node, String after) {
        for (BucketInfo info : insist(() -> deployment.reader().buckets())) {
            Bucket bucket = deployment.reader().bucket(info.name());
            for (FileVersion version :
                    insist(() -> ImmutableList.copyOf(bucket.versions().list("")))) {
                if (version.file().isEncrypted()) {
                    assertThat(insist(() -> failureAt(node, version.file())))
                            .as("a failed read %s", after)
                            .isEmpty();
                }
            }
        }
    }

    List<FileInfo> unreadable(String bucket) {
        return encryptedFiles(bucket).stream()
                .filter(file -> failureAtAnyReader(file).isPresent())
                .toList();
    }

    private List<FileInfo> encryptedFiles(String bucket) {
        return insist(() -> deployment.reader().bucket(bucket).stream("")
                .filter(FileInfo::isEncrypted)
                .toList());
    }

    private Optional<String> failureAtAnyReader(FileInfo file) {
        return deployment.readers().stream()
                .flatMap(node -> insist(() -> failureAt(node, file)).stream())
                .findFirst();
    }

    private Optional<String> failureAt(int node, FileInfo file) throws IOException {
        Bucket bucket = deployment.node(node).cluster().bucket(file.bucket());
        try {
            FileSnapshot opened = bucket.versions().snapshot(file.key(), file.version(), GetOptions.defaults());
            if (file.sizeBytes() <= SMALL_BYTES) {
                try (InputStream bytes = opened.stream()) {
                    assertThat(bytes.readAllBytes()).hasSize((int) file.sizeBytes());
                }
            }
            return Optional.empty();
        } catch (NotFoundException expired) {
            assertThat(file.key()).as("%s", expired).startsWith(Model.EXPIRING);
            return Optional.empty();
        } catch (ForbiddenException withoutKey) {
            return Optional.of(deployment.node(node).label() + ": " + withoutKey.getMessage());
        }
    }
}
