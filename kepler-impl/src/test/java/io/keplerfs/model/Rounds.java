package io.keplerfs.model;

import static io.keplerfs.model.Deployment.ARCHIVE;
import static io.keplerfs.model.Deployment.BUCKET;
import static io.keplerfs.model.Deployment.insist;

import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.model.KeySteps.Odd;
import io.keplerfs.model.KeySteps.OddNode;
import io.keplerfs.model.KeySteps.Rotation;
import io.keplerfs.model.OldBackup.Into;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The parts of a run, from which each test makes its own order. */
final class Rounds {
    private final Trace trace;
    private final Deployment deployment;
    private final Model model;
    private final FileSteps files;
    private final FolderSteps folders;
    private final SettingSteps settings;
    private final KeySteps keys;
    private final BackupDrill drill;
    private final List<Step> writes;
    private Optional<OldBackup> backup = Optional.empty();
    private int backups;

    Rounds(Trace trace, FileSteps files, Path work) {
        this.trace = trace;
        this.deployment = trace.deployment;
        this.model = trace.model;
        this.files = files;
        this.folders = new FolderSteps(deployment, model, files, work);
        this.settings = new SettingSteps(deployment, BUCKET);
        this.writes = List.of(files::put, folders::syncUp, folders::restoreToPast);
        this.keys = new KeySteps(deployment, model, trace, files, writes);
        this.drill = new BackupDrill(deployment, model);
    }

    void oddNode(Odd odd, OddNode how) throws Exception {
        folders.notePast();
        trace.run(random -> keys.withOddNode(odd, how, overwrite(), random));
    }

    void rotate(Rotation rotation) throws Exception {
        folders.notePast();
        trace.run(random -> keys.rotate(rotation, overwrite(), random));
    }

    void loseANode() throws Exception {
        trace.run(deployment::loseANode);
    }

    void write(int steps) throws Exception {
        List<Step> all = List.of(
                files::put,
                files::put,
                files::put,
                files::putOverS3,
                files::delete,
                folders::syncUp,
                folders::syncDown,
                folders::restoreToPast,
                folders::restoreToPast);
        for (int step = 0; step < steps; step++) {
            folders.notePast();
            trace.run(trace.anyOf(all));
        }
        files.checkVersions();
    }

    /** Nodes refuse writes for a moment after its removal, so a backup should follow. */
    void fillQuota() throws Exception {
        trace.run(random -> files.withFullQuota(random, Model.anyOf(writes, random)));
    }

    /** Restores the old backup after each setting has changed. */
    void restoreWithOtherSettings(Into... targets) throws Exception {
        OldBackup old = backup.orElseThrow();
        trace.runPart(random -> settings.alternate(backups, random));
        trace.runPart(folders::syncUp);
        for (Into into : targets) {
            trace.runPart(files::delete);
            trace.runPart(random -> old.restore(into, random));
            trace.runPart(settings::changeOne);
        }
    }

    /** After a rotation, the old backup has files that the nodes cannot decrypt. */
    void restoreWithoutFormerKeys() throws Exception {
        trace.run(overwrite().get(0));
    }

    void restoreWithFormerKeys() throws Exception {
        trace.run(random ->
                keys.withFormerKeys(backup.orElseThrow().keys, overwrite().get(0), random));
    }

    /** Empty without an old backup, and while a node is lost. */
    private List<Step> overwrite() {
        return backup.filter(old -> deployment.faulty().isEmpty()).stream()
                .<Step>map(old -> random -> old.restore(Into.SAME_BUCKET_WITH_OVERWRITE, random))
                .toList();
    }

    /** Waits for both mirrors and the webhook. The second mirror then keeps its backup until the next call. */
    void backUp() throws Exception {
        trace.runPart(random -> settings.alternate(backups, random));
        backups++;
        insist(() -> backup.isEmpty()
                ? deployment.mirrors().add(BUCKET, ARCHIVE, MirrorOptions.defaults())
                : deployment.mirrors().resume(BUCKET, ARCHIVE));
        drill.awaitMirror();
        new EventCheck(deployment, model).awaitEvents();
        backup = Optional.of(new OldBackup(deployment, model));
    }

    void drill() throws Exception {
        trace.run(drill::restoreWhole);
        trace.run(drill::restoreDamaged);
    }

    void end() throws Exception {
        files.awaitExpiry();
        files.checkVersions();
        trace.run(folders::syncDown);
    }
}
