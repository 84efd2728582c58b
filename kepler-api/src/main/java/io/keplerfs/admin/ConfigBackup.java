package io.keplerfs.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.text.Description;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The configuration of a cluster at one time: its buckets with their settings, quotas, mirrors and webhooks, and its access keys with
 * their secrets. It has no files, and nothing that a node gets at its start, such as targets and encryption keys. Immutable. Its calls
 * block. See docs/operating/backup.md.
 *
 * <pre>{@code
 * ConfigBackup.of(cluster).write(file, passphrase);
 * // at a new site
 * ApplyOptions options = ApplyOptions.defaults().withRestore(targetsFile);
 * ConfigBackup.read(file, passphrase).apply(newSite, options, System.out::println);
 * }</pre>
 *
 * <p>The cluster may be embedded or remote. A remote client needs the key that {@link AccessKeys#export} needs.
 */
public interface ConfigBackup {

    /** Reads the configuration of a cluster. It fails if it cannot read a part. A change during the call may be missing. */
    static ConfigBackup of(KeplerCluster cluster) throws IOException {
        return SalvageProvider.find().configOf(cluster);
    }

    /**
     * Reads a file that {@link #write} has written. The passphrase may be the whole text of a passphrase file, or its one line.
     *
     * @throws io.keplerfs.InvalidRequestException if the file is damaged or has a later format, or if the passphrase is wrong
     */
    static ConfigBackup read(Path file, String passphrase) throws IOException {
        return SalvageProvider.find().readConfig(file, passphrase);
    }

    /** When the configuration was read from its cluster. */
    Instant createdAt();

    /** The names of the buckets, sorted. */
    List<String> buckets();

    /** The ids of the access keys, the oldest first. */
    List<String> accessKeyIds();

    /**
     * Encrypts the configuration, and writes it to a text file that only its owner may read. The file is replaced atomically.
     *
     * @param passphrase at least 16 characters
     * @throws io.keplerfs.PreconditionFailedException if the file has any content other than a configuration of the same cluster with
     *     the same passphrase. So a scheduled export at a new, empty site cannot destroy the backup
     */
    void write(Path file, String passphrase) throws IOException;

    /**
     * Lists what {@link #apply} would do, and changes nothing. It names each target that no node has, which is no failure, and makes a
     * {@linkplain MirrorCopy.RestoreOptions#withDryRun dry run} of each restore.
     */
    List<Difference> compare(KeplerCluster cluster, ApplyOptions options) throws IOException;

    /**
     * Adds what the cluster lacks. It deletes nothing and replaces no value. A bucket that is in use gets no setting that could make
     * files public or expire them. A bucket that had a mirror waits for its files: see {@link ApplyOptions#withRestore(Path)}.
     * A bucket that was restored or promoted keeps the settings of its backup. The access keys wait for every bucket.
     *
     * <p>The call goes on past a step that is refused. It throws if the cluster is unavailable, and can always be repeated.
     *
     * @param listener hears of each difference when its step has ended
     * @return all differences. The call is complete if none {@linkplain Difference#needsALook needs a look}
     */
    List<Difference> apply(KeplerCluster cluster, ApplyOptions options, Consumer<Difference> listener)
            throws IOException;

    /** What becomes of a difference. */
    enum Action {
        /** The cluster gets what the backup has. */
        ADD,
        /** The cluster stays as it is, because it may have the later decision. */
        KEEP,
        /** Another step must come first. */
        WAIT,
        /** The step has failed. */
        FAIL
    }

    /**
     * One thing that the backup has, and that the cluster lacks or has in another form, or an access key that only the cluster has.
     *
     * @param action what becomes of it
     * @param subject its name for people, such as {@code quota of photos}
     * @param detail its value or the reason, for people. It never has the secret of an access key
     */
    record Difference(Action action, String subject, String detail) {

        /** Whether an operator has to act, and then apply the backup again. */
        public boolean needsALook() {
            return action == Action.WAIT || action == Action.FAIL;
        }
    }

    /** Says how a backup is applied. Immutable: start from {@link #defaults()}. */
    final class ApplyOptions {
        private final Optional<Function<String, Target>> targets;
        private final boolean needsFiles;
        private final boolean bringsBack;
        private final Consumer<BackupProgress> progress;

        private ApplyOptions(
                Optional<Function<String, Target>> targets,
                boolean needsFiles,
                boolean bringsBack,
                Consumer<BackupProgress> progress) {
            this.progress = progress;
            this.targets = targets;
            this.needsFiles = needsFiles;
            this.bringsBack = bringsBack;
        }

        /** Restores no files, and leaves out each bucket that had a mirror and is not restored yet. */
        public static ApplyOptions defaults() {
            return new ApplyOptions(Optional.empty(), true, false, unheard -> {});
        }

        /**
         * First {@linkplain MirrorCopy#restore restores} each lost bucket that had a mirror, and {@linkplain MirrorCopy#adopt adopts} its
         * copy. If the old cluster still runs, its mirror stops. This replaces {@link #withoutFiles}.
         */
        public ApplyOptions withRestore(Path targetsFile) {
            return withRestore(name -> MirrorCopy.target(targetsFile, name));
        }

        /** As {@link #withRestore(Path)}, with a function that finds a target by its name. */
        public ApplyOptions withRestore(Function<String, Target> byName) {
            return new ApplyOptions(Optional.of(byName), true, bringsBack, progress);
        }

        /** Sets up each bucket at once, and restores nothing. A mirror stays stopped while its target has the copy of another bucket. */
        public ApplyOptions withoutFiles() {
            return new ApplyOptions(Optional.empty(), false, bringsBack, progress);
        }

        /** Replaces {@link #bringsBack()}. */
        public ApplyOptions withBringBack(boolean value) {
            return new ApplyOptions(targets, needsFiles, value, progress);
        }

        /** Replaces {@link #progress()}. */
        public ApplyOptions withProgress(Consumer<BackupProgress> listener) {
            return new ApplyOptions(targets, needsFiles, bringsBack, Objects.requireNonNull(listener, "listener"));
        }

        /** Hears how far the restore and the comparison of each bucket are, as for {@link MirrorCopy#withProgress}. */
        public Consumer<BackupProgress> progress() {
            return progress;
        }

        /** Finds the targets to restore from. Empty if nothing is restored. */
        public Optional<Function<String, Target>> targets() {
            return targets;
        }

        /** Whether a bucket that had a mirror waits for its files. */
        public boolean needsFiles() {
            return needsFiles;
        }

        /** Whether buckets, access keys, mirrors and webhooks that were removed from this cluster come back. Such a mirror is paused. */
        public boolean bringsBack() {
            return bringsBack;
        }

        @Override
        public String toString() {
            return new Description("ApplyOptions")
                    .with("restores", targets.isPresent())
                    .with("needsFiles", needsFiles)
                    .with("bringsBack", bringsBack)
                    .toString();
        }
    }
}
