package io.keplerfs.model;

import static io.keplerfs.model.Deployment.insist;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * One restore from a mirror, with the checks that hold for any backup.
 *
 * @param files what the bucket has afterwards
 */
record Restore(MirrorCopy.Report report, List<MirrorCopy.Finding> findings, Map<String, Content> files) {
    static Restore run(
            Deployment deployment, Target from, String name, MirrorCopy.RestoreOptions options, Random random)
            throws IOException {
        Bucket bucket = deployment.reader().bucket(name);
        SettingSteps settings = new SettingSteps(deployment, name);
        Optional<BucketSettings> before = exists(deployment, name) ? Optional.of(settings.read()) : Optional.empty();
        List<String> present = before.isEmpty()
                ? List.of()
                : insist(() -> bucket.stream("").map(FileInfo::key).toList());

        List<MirrorCopy.Finding> findings = new ArrayList<>();
        MirrorCopy.Report report;
        try (MirrorCopy copy = MirrorCopy.open(deployment.anyHealthyNode(random), name, from)) {
            report = copy.restore(options, findings::add);
        }

        before.ifPresent(kept -> assertThat(settings.read())
                .as("the settings of %s after a restore", name)
                .isEqualTo(kept));
        for (FileInfo file : new KeyCheck(deployment).unreadable(name)) {
            assertThat(present)
                    .as("the files of which one was replaced by a copy that cannot be decrypted")
                    .doesNotContain(file.key());
            assertThat(findings)
                    .as("what a restore says of %s, which cannot be decrypted", file.key())
                    .anyMatch(finding -> finding.key().equals(file.key())
                            && finding.outcome().needsALook());
            insist(() -> bucket.versions().delete(file.key(), file.version(), DeleteOptions.defaults()));
        }
        return new Restore(report, findings, Deployment.read(bucket));
    }

    private static boolean exists(Deployment deployment, String name) {
        return insist(() -> deployment.reader().buckets()).stream()
                .map(BucketInfo::name)
                .anyMatch(name::equals);
    }

    List<MirrorCopy.Finding> problems() {
        return findings.stream()
                .filter(finding -> finding.outcome().needsALook())
                .toList();
    }

    /** The keys of the files that the restore calls restored, or equal to their copies. */
    List<String> inOrder() {
        return findings.stream()
                .filter(finding -> !finding.ofBackup() && !finding.outcome().needsALook())
                .map(MirrorCopy.Finding::key)
                .toList();
    }
}
