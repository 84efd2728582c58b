package io.keplerfs.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Combines versions, lifecycle, quota, mirror, webhook, restore, sync and compression on five nodes, while nodes are lost and objects vanish at the
 * target. Each operation that reports success must agree with the {@link Model}.
 *
 * <p>{@code -Dseed} chooses the operations and faults, and {@code -Drounds} their number. Threads and clocks are real, so a seed does
 * not fix the timing of the background work.
 */
@Tag("long")
@ExtendWith(SeedReplay.class)
@Tag("gate")
class CombinedFeaturesTest {
    private static final long SEED = Seeds.one(0);
    private static final int ROUNDS = Integer.getInteger("rounds", 3);
    private static final int STEPS_PER_FAULT = 25;

    private final Random seeds = new Random(SEED);
    private final Model model = new Model();

    @TempDir
    private Path work;

    @Test
    void eachSuccessAgreesWithTheModel() throws Exception {
        System.out.println("CombinedFeaturesTest -Dseed=" + SEED + " -Drounds=" + ROUNDS);
        try (Deployment deployment = new Deployment(SEED % 2 == 0)) {
            deployment.createBucket();
            FileSteps files = new FileSteps(deployment, model);
            // Random puts may leave no compressed version.
            files.put(deployment.nodes.node(1).cluster(), "text", new Content(SmallFiles.text(SEED, 10_000)));
            FolderSteps folders = new FolderSteps(deployment, model, files, work);
            BackupDrill backup = new BackupDrill(deployment, model);
            for (int round = 0; round < ROUNDS; round++) {
                run(deployment, deployment::loseANode);
                write(deployment, files, folders);
                files.checkVersions();
                deployment.heal();
                backup.awaitMirror();
                new EventCheck(deployment, model).awaitEvents();
                run(deployment, backup::restoreWhole);
                run(deployment, backup::restoreDamaged);
            }
            files.awaitExpiry();
            files.checkVersions();
            if (Seeds.areFixed()) {
                assertThat(files.countCompressed()).as("compressed versions").isPositive();
            }
            run(deployment, folders::syncDown);
        }
    }

    /** The quota comes last, because nodes refuse writes for a moment after its removal. */
    private void write(Deployment deployment, FileSteps files, FolderSteps folders) throws Exception {
        List<Step> writes = List.of(files::put, folders::syncUp, folders::restoreToPast);
        List<Step> all = List.of(
                files::put,
                files::put,
                files::put,
                files::delete,
                folders::syncUp,
                folders::syncDown,
                folders::restoreToPast,
                folders::restoreToPast);
        for (int step = 0; step < STEPS_PER_FAULT; step++) {
            folders.notePast();
            run(deployment, Model.anyOf(all, seeds));
        }
        run(deployment, random -> files.withFullQuota(random, Model.anyOf(writes, random)));
    }

    /** Each step has random numbers of its own, so that its outcome does not change the later steps. */
    private void run(Deployment deployment, Step step) throws Exception {
        String done = step.run(new Random(seeds.nextLong()));
        System.out.println(done);
        assertThat(Deployment.read(deployment.bucket()))
                .as("-Dseed=%d, after: %s", SEED, done)
                .isEqualTo(model.files);
    }
}
