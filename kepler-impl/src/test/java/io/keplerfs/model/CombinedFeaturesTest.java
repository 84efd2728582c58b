package io.keplerfs.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.model.KeySteps.Odd;
import io.keplerfs.model.KeySteps.OddNode;
import io.keplerfs.model.KeySteps.Rotation;
import io.keplerfs.model.OldBackup.Into;
import io.keplerfs.model.OldBackup.Since;
import io.keplerfs.model.SettingSteps.Setting;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Combines versions, lifecycle, quota, mirror, webhook, restore, sync, compression and encryption. Meanwhile nodes are lost or get wrong
 * keys, rotations miss steps, settings change, and objects vanish at the target. Each operation that reports success must agree with
 * the {@link Model} through every node, and must make no file more public.
 *
 * <p>{@code -Dseed} chooses the operations and faults, and {@code -Drounds} their number in the first test. Threads and clocks are real, so a seed does
 * not fix the timing of the background work.
 */
@Tag("long")
@ExtendWith(SeedReplay.class)
class CombinedFeaturesTest {
    private static final long SEED = Seeds.one(0);
    private static final int ROUNDS = Integer.getInteger("rounds", 3);
    private static final int STEPS_PER_FAULT = 25;
    private static final int FEW_STEPS = 8;

    private final Model model = new Model();

    @TempDir
    private Path work;

    private interface Story {
        void tell(Deployment deployment, Rounds rounds, FileSteps files) throws Exception;
    }

    @Test
    @Tag("gate")
    void eachSuccessAgreesWithTheModel() throws Exception {
        run(5, SEED, (deployment, rounds, files) -> {
            deployment.restart(deployment.memberNumber());
            for (int round = 0; round < ROUNDS; round++) {
                switch (round % 3) {
                    case 0 -> rounds.rotate(Rotation.NO_SWAP);
                    case 1 -> {
                        rounds.restoreWithOtherSettings(Into.SAME_BUCKET, Into.NEW_BUCKET);
                        rounds.rotate(Rotation.ONE_NODE_IS_FORGOTTEN);
                        rounds.restoreWithoutFormerKeys();
                        // Only plain files are compressed.
                        new SettingSteps(deployment, Deployment.BUCKET).stopEncrypting();
                    }
                    default -> {
                        rounds.restoreWithOtherSettings(Into.SAME_BUCKET_WITH_OVERWRITE);
                        rounds.oddNode(Odd.NO_KEYS, new OddNode(false, true));
                    }
                }
                rounds.loseANode();
                rounds.write(STEPS_PER_FAULT);
                if (round % 3 == 0) {
                    rounds.oddNode(Odd.ANOTHER_KEY, new OddNode(true, false));
                }
                rounds.fillQuota();
                deployment.heal();
                rounds.backUp();
                rounds.drill();
            }
            rounds.end();
            if (Seeds.areFixed()) {
                assertThat(files.countCompressed()).as("compressed versions").isPositive();
                for (Setting setting : Setting.values()) {
                    assertThat(model.reached).contains(new Since(setting, true), new Since(setting, false));
                }
            }
        });
    }

    /** Has the mistakes with keys for which the gate has no time. */
    @Test
    void noMistakeWithKeysLosesAFile() throws Exception {
        run(3, SEED + 1, (deployment, rounds, files) -> {
            deployment.restart(deployment.memberNumber());
            rounds.write(FEW_STEPS);
            rounds.oddNode(Odd.LACKS_A_NAME, new OddNode(false, false));
            rounds.oddNode(Odd.ANOTHER_KEY, new OddNode(true, true));
            rounds.rotate(Rotation.AS_IN_THE_MANUAL);
            rounds.backUp();
            rounds.oddNode(Odd.ANOTHER_FIRST_KEY, new OddNode(true, false));
            rounds.rotate(Rotation.ONE_NODE_KEEPS_THE_OLD_KEY);
            rounds.restoreWithFormerKeys();
            rounds.rotate(Rotation.ONE_NODE_DOES_NOT_SWAP);
            rounds.loseANode();
            rounds.rotate(Rotation.ONE_NODE_IS_AWAY);
        });
    }

    /** A member without data joins the node in the second half. */
    @Test
    void eachSuccessOfASingleNodeAgreesWithTheModel() throws Exception {
        run(1, SEED + 2, (deployment, rounds, files) -> {
            rounds.write(FEW_STEPS);
            rounds.rotate(Rotation.NO_SWAP);
            rounds.backUp();
            rounds.restoreWithOtherSettings(Into.values());
            rounds.rotate(Rotation.AS_IN_THE_MANUAL);
            rounds.restoreWithoutFormerKeys();
            deployment.restart(deployment.memberNumber());
            rounds.oddNode(Odd.ANOTHER_KEY, new OddNode(true, true));
            rounds.oddNode(Odd.NO_KEYS, new OddNode(false, true));
            rounds.rotate(Rotation.NEW_KEY_FIRST_AT_ONCE);
        });
    }

    private void run(int owners, long seed, Story story) throws Exception {
        System.out.println("CombinedFeaturesTest -Dseed=" + SEED + " -Drounds=" + ROUNDS + " on " + owners + " owners");
        Random seeds = new Random(seed);
        try (Deployment deployment = new Deployment(owners, seed % 2 == 0, seeds)) {
            deployment.createBucket();
            FileSteps files = new FileSteps(deployment, model);
            // Random puts may leave no compressed version.
            files.put(deployment.node(1 % owners).cluster(), "text", new Content(SmallFiles.text(seed, 10_000)));
            story.tell(deployment, new Rounds(new Trace(deployment, model, seeds), files, work), files);
        }
        if (Seeds.areFixed()) {
            assertThat(model.refusals)
                    .as("writes that were refused for their keys")
                    .isNotEmpty();
            assertThat(model.reached).contains(OldBackup.WITHOUT_KEY);
        }
    }
}
