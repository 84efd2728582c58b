package io.keplerfs.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.inner.Remark;
import io.keplerfs.text.Description;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The copy of one bucket that a {@linkplain Mirrors mirror} keeps at a target. Its calls block, and talk to the target from this
 * process. So they need no node that has the target. They work on eight files at a time, with memory that does not grow with their
 * number. See docs/operating/backup.md.
 *
 * <p>A listener hears of each file, on one thread at a time. A call goes on past a file that fails. It throws an IOException if the
 * target or the cluster stays unavailable, and can always be repeated.
 */
public interface MirrorCopy extends AutoCloseable {
    /**
     * Sends no request yet.
     *
     * <p>The key and the MAC of an encrypted copy are checked by a node. That needs the buckets of KeplerFS itself, and fails with
     * a wrapper of them.
     *
     * @param cluster embedded or remote. It stays open
     * @param bucket the bucket in that cluster. {@link Target#bucket()} names the one at the target, if that has another name
     * @throws IllegalArgumentException if the target is a webhook
     */
    static MirrorCopy open(KeplerCluster cluster, String bucket, Target target) throws IOException {
        return SalvageProvider.find().openCopy(cluster, bucket, target);
    }

    /**
     * Reads one target from a file of targets.
     *
     * @throws IllegalArgumentException if the file cannot be used, or lacks the target
     */
    static Target target(Path file, String name) {
        return SalvageProvider.find().target(file, name);
    }

    /**
     * Makes a bucket that holds the copies of a mirror the live one. It gets the encryption, policy and rules of the original, and the
     * mirror of the first site stops. It needs no contact with that site. See docs/operating/second-site.md.
     *
     * <p>Each file counts as {@link Outcome#EQUAL}. If the report is not clean and the call was not forced, repeat it to complete it.
     *
     * @param cluster the second site, embedded or remote
     * @param force whether to go on if copies are missing, outdated or changed by a client, or if the cluster cannot decrypt them
     * @throws io.keplerfs.PreconditionFailedException if there are such copies, if no mirror has written to the bucket, or if it holds the
     *     backup of a whole cluster, which needs a restore. Nothing was changed
     */
    static Report promote(KeplerCluster cluster, String bucket, boolean force, Consumer<Finding> listener)
            throws IOException {
        return SalvageProvider.find().promote(cluster, bucket, force, listener);
    }

    /**
     * Returns a view whose restores and adoptions tell their progress: when they begin, after each file and each megabyte, and at their
     * end. The total comes from the index of the backup. The listener runs on one thread at a time, and holds the work up while it
     * runs. Closing either object closes both.
     */
    MirrorCopy withProgress(Consumer<BackupProgress> listener);

    /**
     * Compares each file with its copy, and the settings with those of the backup. It changes nothing. The report is not clean if the
     * backup has a grant that the bucket has revoked. A mirror that runs gets a few seconds to bring a change.
     *
     * @param readBytes whether each copy is also read, and checked as a restore would: against the SHA-256 of its original, and if it
     *     is encrypted, against its MAC and the keys of the cluster
     */
    Report verify(boolean readBytes, Consumer<Finding> listener) throws IOException;

    /**
     * Copies the files from the target into the bucket, with type, metadata, notes and parts. They get new ids and dates. A copy
     * whose bytes are not those of its original is not written. A damaged file of the bucket is replaced. Nothing is deleted.
     * A copy that the cluster cannot decrypt fails, and is not written. A plain one is encrypted if the bucket says so.
     *
     * <p>A drill, which is a restore under another name or {@linkplain RestoreOptions#withMaxAge with a greatest age}, reads every copy.
     * Any other restore does not read the copies of the files that are there, and their findings {@linkplain Finding#isUnread say so}.
     *
     * <p>The index at the target tells which files the backup should have. The listener hears of each that is missing, too old or
     * foreign, and the report is then not clean. Such a copy never replaces a readable file. See {@link Report#completeAt()} for a backup
     * without an index.
     *
     * <p>A bucket that is missing, or has no files and no settings, gets those of the original, without its mirrors, webhooks and quota. Any other keeps
     * its settings, also those that it lacks: see {@link Report#differingSettings()} and {@link RestoreOptions#withApplySettings}. A
     * bucket with another name gets only the denials of the policy. A restore {@linkplain RestoreOptions#withTime to a time} sets no expiry or lifecycle
     * rules, because they could delete the files again.
     *
     * <p>Files keep the grants that counted for their originals, but for those that the owner may have revoked. A file gets no
     * grant that the replaced one lacks. One that replaces none gets public grants only if the current copies go into a new bucket, and
     * the cluster does not have the original. A private file that the policy of the bucket would make public fails, unless the call
     * {@linkplain RestoreOptions#withApplySettings applies the settings}. The finding of a file that a client may have deleted has a remark.
     *
     * @throws io.keplerfs.NotFoundException if the bucket at the target is missing or empty, or if the backup has no file with the
     *     selected key or prefix, or {@linkplain RestoreOptions#requiresFiles only deleted ones}. Nothing was changed
     * @throws io.keplerfs.PreconditionFailedException if the copy is of a bucket with another name, and this bucket has files, unless
     *     the call overwrites or repeats an earlier restore. The note {@code kepler.restored-from} of the bucket records that one
     */
    Report restore(RestoreOptions options, Consumer<Finding> listener) throws IOException;

    /**
     * Makes the copy that of this bucket, after a restore or in place of another bucket. A mirror that exists checks every file again,
     * and from then on deletes at the target what the bucket lacks. A mirror in another cluster stops.
     *
     * @param force whether to go on if the target has files that the bucket lacks, newer ones, or ACLs or settings that the bucket lacks
     * @param listener hears of these files, unless the call is forced. After a promotion it also hears, under the key {@code .kepler/claim},
     *     whether the target has lost its own grants
     * @throws io.keplerfs.PreconditionFailedException if there are such files or settings, or if the copy is of another bucket of this cluster
     *     that still has its mirror. Nothing was changed
     */
    void adopt(boolean force, Consumer<Finding> listener) throws IOException;

    @Override
    void close();

    /** What a call has found of one file. */
    enum Outcome {
        /** The file and its copy are the same. */
        EQUAL,
        /** The copy was written into the bucket. In a dry run, it would be written. */
        RESTORED,
        /** A restore has left a newer file in place, or has not undone the delete of a client. */
        KEPT,
        /** A restore to a time has found only later copies of the file. The target may have removed earlier ones. */
        LATER,
        /** The file was written while it was compared. */
        CHANGING,
        /** The target lacks the file, or its version of that time. For the key {@code .kepler/claim}, the detail says why it may lack any file. */
        MISSING,
        /** Only the target has the file. In a restore, it is the copy of a file that was deleted. */
        EXTRA,
        /** The target has another version, or an object that no mirror has written. */
        DIFFERENT,
        /** The copy is damaged, or a call for it has failed. */
        FAILED;

        /** Whether an operator should look at the file. */
        public boolean needsALook() {
            return this != EQUAL && this != RESTORED && this != LATER && this != CHANGING;
        }
    }

    /**
     * One file.
     *
     * @param key its key in the bucket
     * @param outcome what the call has found
     * @param sizeBytes its length if it is equal or restored, and otherwise 0
     * @param detail the reason for people. If it is equal or restored, empty or a remark
     * @param ofBackup whether it speaks against the whole backup, which may lack files or be too old. The key then names no file
     */
    record Finding(String key, Outcome outcome, long sizeBytes, String detail, boolean ofBackup) {
        /** The beginning of the detail if {@link #lacksMac}. */
        public static final String WITHOUT_MAC = Remark.NO_MAC;

        /**
         * Whether the copy is encrypted with a key of the nodes and was accepted without a MAC, so that a forgery would not show. The
         * oldest backups have none. See {@link RestoreOptions#withRequireMac}.
         */
        public boolean lacksMac() {
            return !outcome.needsALook() && Remark.WITHOUT_MAC.isIn(detail);
        }

        /** Whether a restore has found the file in the bucket, and has not read its copy. That copy may be damaged. */
        public boolean isUnread() {
            return outcome == Outcome.EQUAL && Remark.UNREAD.isIn(detail);
        }

        /** Whether the detail says anything, other than that the copy {@linkplain #isUnread was not read}. */
        public boolean hasRemark() {
            return !detail.isEmpty() && !detail.equals(Remark.UNREAD.addTo(""));
        }

        /** Makes the finding of one file. */
        public Finding(String key, Outcome outcome, long sizeBytes, String detail) {
            this(key, outcome, sizeBytes, detail, false);
        }
    }

    /**
     * Sums up a call.
     *
     * @param counts the number of files with each outcome that has occurred
     * @param bytes the size of the files that are equal or restored
     * @param completeAt the backup has all changes before this time, by the clock of its source. It is at most about an hour ago while
     *     the mirror keeps up. Empty if the backup has no index. A clean restore then does not show that
     *     no file is missing
     * @param differingSettings the settings in which the bucket differs from the backup after the call, such as {@code policy}, each
     *     with a sentence that says how. They do not keep the report from being clean. {@code hold of files} says that files
     *     have replaced their originals, and may lack the legal holds or retentions of those
     * @param appliedSettings the settings of an existing bucket that {@link RestoreOptions#withApplySettings} has changed
     */
    record Report(
            Map<Outcome, Long> counts,
            long bytes,
            Optional<Instant> completeAt,
            Map<String, String> differingSettings,
            List<String> appliedSettings) {
        public Report {
            counts = Map.copyOf(counts);
            differingSettings = Collections.unmodifiableMap(new TreeMap<>(differingSettings));
            appliedSettings = List.copyOf(appliedSettings);
        }

        /** The number of files with this outcome. */
        public long count(Outcome outcome) {
            return counts.getOrDefault(outcome, 0L);
        }

        /** Whether no file {@linkplain Outcome#needsALook() needs a look}. */
        public boolean isClean() {
            return counts.keySet().stream().noneMatch(Outcome::needsALook);
        }
    }

    /** Says what a restore writes. Immutable: start from {@link #defaults()}. */
    final class RestoreOptions {
        private final Optional<Instant> time;
        private final boolean overwrites;
        private final Optional<Duration> maxAge;
        private final boolean appliesSettings;
        private final boolean requiresMac;
        private final Optional<String> key;
        private final String prefix;
        private final boolean isDryRun;
        private final boolean requiresFiles;

        private RestoreOptions(
                Optional<Instant> time,
                boolean overwrites,
                Optional<Duration> maxAge,
                boolean appliesSettings,
                boolean requiresMac,
                Optional<String> key,
                String prefix,
                boolean isDryRun,
                boolean requiresFiles) {
            this.requiresFiles = requiresFiles;
            this.key = key;
            this.prefix = prefix;
            this.isDryRun = isDryRun;
            this.requiresMac = requiresMac;
            this.appliesSettings = appliesSettings;
            this.maxAge = maxAge;
            this.time = time;
            this.overwrites = overwrites;
        }

        /** Restores the current copies. A file of the bucket is replaced only if it is older than the original of its copy. */
        public static RestoreOptions defaults() {
            return new RestoreOptions(
                    Optional.empty(), false, Optional.empty(), false, false, Optional.empty(), "", false, false);
        }

        /** Sets {@link #time()}. The target must keep versions. */
        public RestoreOptions withTime(Instant value) {
            return new RestoreOptions(
                    Optional.of(value),
                    overwrites,
                    maxAge,
                    appliesSettings,
                    requiresMac,
                    key,
                    prefix,
                    isDryRun,
                    requiresFiles);
        }

        /**
         * Restores only the file with this key. It replaces an earlier key or prefix. A mirror passes deletes on, so a deleted file also
         * needs {@link #withTime}.
         *
         * @throws IllegalArgumentException if it is empty
         */
        public RestoreOptions withKey(String value) {
            return new RestoreOptions(
                    time,
                    overwrites,
                    maxAge,
                    appliesSettings,
                    requiresMac,
                    Optional.of(selecting(value)),
                    "",
                    isDryRun,
                    requiresFiles);
        }

        /**
         * Restores only the files whose keys begin with this. End it with a slash to select a folder. It replaces an earlier key or prefix.
         *
         * @throws IllegalArgumentException if it is empty, so that a missing value never restores the whole bucket
         */
        public RestoreOptions withPrefix(String value) {
            return new RestoreOptions(
                    time,
                    overwrites,
                    maxAge,
                    appliesSettings,
                    requiresMac,
                    Optional.empty(),
                    selecting(value),
                    isDryRun,
                    requiresFiles);
        }

        private static String selecting(String value) {
            if (value.isEmpty()) {
                throw new IllegalArgumentException(
                        "the key or prefix to restore is empty. To restore all files, give none");
            }
            return value;
        }

        /** Replaces {@link #isDryRun()}. */
        public RestoreOptions withDryRun(boolean value) {
            return new RestoreOptions(
                    time, overwrites, maxAge, appliesSettings, requiresMac, key, prefix, value, requiresFiles);
        }

        /** The only file to restore, if one is selected. */
        public Optional<String> key() {
            return key;
        }

        /** The beginning of the keys to restore. Empty if no prefix is selected. */
        public String prefix() {
            return prefix;
        }

        /**
         * Whether the restore only reports what it would do, and changes no file, bucket or setting. It does not read the content of the
         * copies that it would write, so it does not find damaged ones.
         */
        public boolean isDryRun() {
            return isDryRun;
        }

        /** Replaces {@link #requiresFiles()}. */
        public RestoreOptions withRequireFiles(boolean value) {
            return new RestoreOptions(
                    time, overwrites, maxAge, appliesSettings, requiresMac, key, prefix, isDryRun, value);
        }

        /**
         * Whether a restore of a whole bucket fails before any change if it finds no file, and the backup has deleted ones. The message
         * names a {@linkplain #withTime time} that brings them back. Otherwise the restore only logs that as a warning, because a bucket
         * may be meant to be empty.
         */
        public boolean requiresFiles() {
            return requiresFiles;
        }

        /** Replaces {@link #overwrites()}. */
        public RestoreOptions withOverwrite(boolean value) {
            return new RestoreOptions(
                    time, value, maxAge, appliesSettings, requiresMac, key, prefix, isDryRun, requiresFiles);
        }

        /** Replaces {@link #appliesSettings()}. */
        public RestoreOptions withApplySettings(boolean value) {
            return new RestoreOptions(
                    time, overwrites, maxAge, value, requiresMac, key, prefix, isDryRun, requiresFiles);
        }

        /** Replaces {@link #requiresMac()}. */
        public RestoreOptions withRequireMac(boolean value) {
            return new RestoreOptions(
                    time, overwrites, maxAge, appliesSettings, value, key, prefix, isDryRun, requiresFiles);
        }

        /**
         * Whether a copy without a valid MAC fails, and is not written. That includes files that are not encrypted and those of SSE-C,
         * because a forger could put one in place of an encrypted copy.
         */
        public boolean requiresMac() {
            return requiresMac;
        }

        /**
         * Whether a bucket that exists gets the settings of the backup in place of its own, and files get the ACLs and holds of their
         * copies. That can make files public, or lock them for good. Mirrors, webhooks and the quota stay.
         */
        public boolean appliesSettings() {
            return appliesSettings;
        }

        /**
         * Sets {@link #maxAge()}.
         *
         * @throws IllegalArgumentException unless it is positive
         */
        public RestoreOptions withMaxAge(Duration value) {
            if (value.isNegative() || value.isZero()) {
                throw new IllegalArgumentException("the greatest age of a backup must be positive, and is " + value);
            }
            return new RestoreOptions(
                    time,
                    overwrites,
                    Optional.of(value),
                    appliesSettings,
                    requiresMac,
                    key,
                    prefix,
                    isDryRun,
                    requiresFiles);
        }

        /**
         * The report is not clean if its {@link Report#completeAt()} is unknown, or longer than this before now or before {@link
         * #time()}. The files are restored all the same.
         */
        public Optional<Duration> maxAge() {
            return maxAge;
        }

        /** Restores the copies that the target had at this time, by its own clock. Empty for the current ones. */
        public Optional<Instant> time() {
            return time;
        }

        /** Whether a newer file of the bucket is replaced too, and the copy of another bucket may join its files. */
        public boolean overwrites() {
            return overwrites;
        }

        @Override
        public String toString() {
            return new Description("RestoreOptions")
                    .with("time", time)
                    .with("overwrites", overwrites)
                    .with("maxAge", maxAge)
                    .with("appliesSettings", appliesSettings)
                    .with("requiresMac", requiresMac)
                    .with("key", key)
                    .with("prefix", prefix)
                    .with("dryRun", isDryRun)
                    .with("requiresFiles", requiresFiles)
                    .toString();
        }
    }
}
