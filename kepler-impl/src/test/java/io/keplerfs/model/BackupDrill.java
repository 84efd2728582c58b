package io.keplerfs.model;

import static io.keplerfs.model.Deployment.BUCKET;
import static io.keplerfs.model.Deployment.insist;
import static io.keplerfs.model.Deployment.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.Mirrors;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Restores the backup, damages it at the target, and restores it again. */
final class BackupDrill {
    private static final String INDEX = ".kepler/index/";

    private final Deployment deployment;
    private final Model model;
    private final Bucket copies;
    private int restores;

    BackupDrill(Deployment deployment, Model model) {
        this.deployment = deployment;
        this.model = model;
        this.copies = deployment.site.cluster().bucket(BUCKET);
    }

    /** Waits until the lag of each mirror says that its target has every write so far. */
    void awaitMirror() {
        Instant written = Instant.now();
        patiently().untilAsserted(() -> {
            Duration since = Duration.between(written, Instant.now());
            assertThat(deployment.mirrors().list())
                    .filteredOn(status -> status.kind() == FollowerStatus.Kind.MIRROR)
                    .hasSize(2)
                    .allMatch(status ->
                            status.lag().filter(lag -> lag.compareTo(since) < 0).isPresent());
        });
    }

    String restoreWhole(Random random) throws IOException {
        Restore restore = restoreInto("drill-" + restores++, random);
        assertThat(restore.problems()).isEmpty();
        assertThat(restore.report().isClean()).isTrue();
        assertThat(restore.files()).isEqualTo(model.files);
        return "restore " + restore.files().size() + " files from the mirror";
    }

    /** Ends with a restart of the mirror, which must repair the target for the next drill. */
    String restoreDamaged(Random random) throws IOException {
        List<String> damage = new ArrayList<>();
        for (int count = 0; count < 4; count++) {
            damage.add(damage(Model.anyKey(random), random));
        }
        List<String> index = copies.stream(INDEX).map(FileInfo::key).toList();
        int choice = random.nextInt(3 * Math.max(1, index.size()));
        boolean hasIndex = choice >= index.size();
        if (!hasIndex) {
            damage.add(remove(index.get(choice), Integer.MAX_VALUE));
        }

        Restore fresh = restoreInto("drill-" + restores++, random);
        List<String> wrong = Model.differences(model.files, fresh.files());
        assertThat(wrong.isEmpty() || !fresh.report().isClean())
                .as("after %s, a restore is in order although %s differ", damage, wrong)
                .isTrue();
        if (hasIndex) {
            assertThat(fresh.problems().stream().map(MirrorCopy.Finding::key))
                    .as("the files that a restore names after %s", damage)
                    .containsAll(wrong);
        }
        Restore inPlace = restoreInto(BUCKET, random);
        assertThat(inPlace.files()).as("the good files after %s", damage).containsAllEntriesOf(model.files);
        // An object that is stale or foreign may come back for a deleted file, but never in silence.
        List<String> added = Model.differences(model.files, inPlace.files());
        assertThat(added.isEmpty() || !inPlace.report().isClean())
                .as("%s after %s", added, damage)
                .isTrue();
        added.forEach(key -> new FileSteps(deployment, model).delete(deployment.nodes.cluster(), key));

        insist(() -> deployment.mirrors().restart(BUCKET, deployment.target.name(), Mirrors.Start.ALL));
        return "restore after " + damage + ": " + fresh.report().counts();
    }

    private String damage(String key, Random random) throws IOException {
        switch (random.nextInt(4)) {
            case 0 -> {
                copies.delete(key);
                return key + " is deleted";
            }
            case 1 -> {
                copies.put(key, new byte[] {42});
                return key + " is foreign";
            }
            case 2 -> {
                return remove(key, 1);
            }
            default -> {
                return remove(key, Integer.MAX_VALUE);
            }
        }
    }

    /** Removes the newest versions of an object without a trace. */
    private String remove(String key, int most) throws IOException {
        List<FileInfo> versions = new ArrayList<>();
        for (FileVersion version : copies.versions().list(key)) {
            if (version.file().key().equals(key) && versions.size() < most) {
                versions.add(version.file());
            }
        }
        for (FileInfo version : versions) {
            copies.versions().delete(key, version.version(), DeleteOptions.defaults());
        }
        return key + " loses " + versions.size() + " versions";
    }

    private Restore restoreInto(String bucket, Random random) throws IOException {
        return Restore.run(
                deployment, deployment.target.withBucket(BUCKET), bucket, MirrorCopy.RestoreOptions.defaults(), random);
    }
}
