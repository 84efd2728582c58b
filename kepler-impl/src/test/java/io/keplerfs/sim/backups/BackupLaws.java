package io.keplerfs.sim.backups;

import com.google.common.base.Throwables;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.keplerfs.BucketSettings;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.sim.backups.BackupDraw.Destination;
import io.keplerfs.sim.backups.BackupDraw.Keys;
import io.keplerfs.sim.backups.BackupDraw.Tool;
import io.keplerfs.sim.backups.BackupStory.Observed;
import io.keplerfs.sim.backups.BackupStory.Report;
import io.keplerfs.sim.backups.BucketState.Version;
import io.keplerfs.sim.plans.Fault;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Checks the laws of backups. Each step tells one {@link BackupStory}, whose tool writes into the cluster of the plan. A fault may
 * make the tool fail, and it then runs again. A report of success is always judged.
 *
 * <ol>
 *   <li>A restore gives back what was backed up: bytes, type, metadata and the order of versions. A bucket without files and settings
 *       gets the settings too.
 *   <li>A check predicts the restore.
 *   <li>Nothing becomes more public.
 *   <li>Nothing becomes less protected.
 *   <li>Repeating changes nothing.
 *   <li>One bad file costs one file.
 *   <li>Tools compose. {@link ToolSequence} checks that.
 *   <li>A busy file is backed up like any other. {@link BusyBackup} checks that.
 *   <li>Cost follows the new bytes. {@link LogCost} checks that.
 *   <li>Only the users' files are restored.
 *   <li>After an exit code of 0, each difference between the bucket and what its users had last decided was printed, or is newer than
 *       the printed age of the backup. {@link SecondAttempts} checks that.
 * </ol>
 *
 * <p>{@link BackupLawsTest} also tells the stories that {@linkplain BackupDraw#fitsAnyPlan fit no plan}, without faults.
 *
 * <p>Only {@code mirror restore} from a KeplerFS target and {@code rebuild} are also simulated with faults, because the
 * other tools and S3 targets need the real clock.
 */
public final class BackupLaws implements Workload {
    private final Simulation run;
    private final World world;
    private int stories;
    private boolean hasJudged;

    public BackupLaws(Simulation run) {
        this.run = run;
        this.world = run.world;
    }

    @Override
    public CompletableFuture<?> step() {
        return tell(false);
    }

    /** If the faults have left no story to judge, the cluster that they have left takes one. */
    @Override
    public void check() {
        if (!hasJudged) {
            world.failureOf(tell(true))
                    .ifPresent(failure ->
                            world.violation("a backup story has failed: " + Throwables.getStackTraceAsString(failure)));
        }
    }

    private CompletableFuture<?> tell(boolean isAtRest) {
        FaultyDestination destination = new FaultyDestination(run, isAtRest);
        if (!destination.isFit()) {
            return CompletableFuture.completedFuture(false);
        }
        BackupDraw draw = BackupDraw.of(world.random, BackupDraw::fitsAnyPlan);
        return run.during(Feature.BACKUPS, world.threads.start(world.outside(), () -> {
            try {
                BackupStory story =
                        new BackupStory(world, draw, "laws-" + ++stories, Optional.empty(), Optional.of(destination));
                violations(draw, story.tell()).forEach(world::violation);
                world.count("backup judged");
                hasJudged = true;
            } catch (FaultyDestination.Abandoned unjudged) {
                world.note("backup abandoned", unjudged.getMessage());
                if (isAtRest && !run.plan.has(Fault.SMALL_DISK)) {
                    throw unjudged;
                }
            }
            return true;
        }));
    }

    static List<String> violations(BackupDraw draw, Observed seen) {
        return new Case(draw, seen).violations();
    }

    /** Judges one story. */
    private static final class Case {
        private final BackupDraw draw;
        private final Observed seen;
        private final Report report;
        private final BucketState after;
        private final List<String> violations = new ArrayList<>();

        Case(BackupDraw draw, Observed seen) {
            this.draw = draw;
            this.seen = seen;
            this.report = seen.first().report();
            this.after = seen.second().destination();
        }

        List<String> violations() {
            // A bucket that exists cannot take an encryption whose key no node has, so the tool must stop before it
            // writes.
            if (draw.keys() == Keys.NONE_AT_THE_DESTINATION
                    && (draw.destination() == Destination.JUST_CREATED || draw.appliesSettings())
                    && report.text().contains("no node has the encryption key")) {
                require(
                        4,
                        !report.isClean()
                                && after.histories()
                                        .keySet()
                                        .equals(seen.before().histories().keySet()),
                        "it has written without the key");
                return violations;
            }
            checkSettings();
            checkTarget();
            checkRepetition();
            checkOwnKeys();
            if (keepsPolicyWithoutDenial()) {
                require(
                        3,
                        !report.isClean()
                                && report.text().contains("Deny of reads")
                                && after.histories().equals(seen.before().histories()),
                        "it has not refused to write files without their Deny: " + report.text());
                return violations;
            }
            checkPrediction();
            seen.wanted().histories().keySet().forEach(this::checkFile);
            require(6, report.named().isEmpty() || !report.isClean(), "it names bad files and ends well");
            require(
                    6,
                    seen.wanted().histories().keySet().containsAll(report.named()),
                    "it names other files: " + report.text());
            return violations;
        }

        /** The only Deny that a story draws is one of reads. */
        private boolean keepsPolicyWithoutDenial() {
            return draw.tool() != Tool.IMPORT
                    && seen.latest()
                            .settings()
                            .notes()
                            .getOrDefault(S3Notes.POLICY, "")
                            .contains("Deny")
                    && !seen.before()
                            .settings()
                            .notes()
                            .getOrDefault(S3Notes.POLICY, "")
                            .contains("Deny")
                    && !draw.appliesSettings()
                    && draw.destination() != Destination.MISSING
                    && draw.destination() != Destination.JUST_CREATED;
        }

        private void require(int law, boolean holds, String otherwise) {
            if (!holds) {
                violations.add("law " + law + ": " + otherwise);
            }
        }

        private void checkSettings() {
            BucketSettings backup = seen.latest().settings();
            Map<String, String> notes = decided(after.settings());
            require(
                    1,
                    !report.isClean() || !after.settings().notes().containsKey(RestorePlan.RESTORING),
                    "the bucket is still restoring");
            boolean isBlank =
                    draw.destination() == Destination.MISSING || draw.destination() == Destination.JUST_CREATED;
            if (isBlank && draw.tool() == Tool.RESTORE) {
                require(
                        4,
                        after.settings().encryptionKey().equals(backup.encryptionKey()),
                        "the bucket does not encrypt");
            } else if (isBlank && draw.tool() != Tool.IMPORT) {
                // A rule could delete again what a restore to a time has brought back.
                BucketSettings expected = draw.isPast() ? backup.withoutNote(ExpiryNote.RULES) : backup;
                require(
                        1,
                        notes.equals(decided(expected))
                                && after.settings().versioning() == backup.versioning()
                                && after.settings().holds() == backup.holds(),
                        "a bucket without files and settings has " + after.settings() + ", and not " + expected);
            } else if (!draw.appliesSettings()) {
                require(4, notes.equals(decided(seen.before().settings())), "the bucket has lost its own settings");
            }
            // The other three tools leave this warning to their commands.
            if (draw.destination() == Destination.HAS_EXPIRY_RULE
                    && draw.tool() == Tool.MIRROR_RESTORE
                    && !keepsPolicyWithoutDenial()
                    && after.settings().expiry().equals(seen.before().settings().expiry())) {
                require(4, report.text().contains("expiry"), "it keeps quiet about a rule that deletes the files");
            }
        }

        /** Leaves out the notes that a cluster writes by itself. */
        private static Map<String, String> decided(BucketSettings settings) {
            return Maps.filterKeys(
                    settings.notes(),
                    note -> !note.equals(ExpiryNote.ROUND)
                            && !note.equals("kepler.expired")
                            && !note.equals("kepler.lost-history")
                            && !note.equals(RestorePlan.RESTORING));
        }

        private void checkOwnKeys() {
            require(10, after.ownKeys().equals(seen.before().ownKeys()), "it has restored " + after.ownKeys());
            require(
                    10,
                    seen.mentioned().stream().noneMatch(ReservedKeys::isReserved),
                    "it reports " + seen.mentioned());
        }

        private void checkPrediction() {
            require(2, seen.unproven().isEmpty(), "a report passes copies that it has not checked: " + seen.unproven());
            seen.check().ifPresent(check -> {
                require(
                        2,
                        !check.isClean() || report.isClean(),
                        "the check passes, and the restore says " + report.text());
                require(
                        2,
                        check.isClean() || !seen.damaged().isEmpty() || draw.keys() == Keys.LOST,
                        "the check fails without a cause: " + check.text());
            });
        }

        private void checkTarget() {
            require(3, seen.publicAtS3().isEmpty(), "the target gives anybody " + seen.publicAtS3());
            seen.copies()
                    .ifPresent(copies -> seen.latest()
                            .histories()
                            .keySet()
                            .forEach(key -> copies.current(key)
                                    .ifPresent(copy -> require(
                                            3,
                                            readersAtSource(key).containsAll(copies.readers(copy)),
                                            copies.readers(copy) + " can read " + key + " at the target"))));
            seen.copies()
                    .ifPresent(copies -> seen.latest().histories().keySet().forEach(key -> checkCopies(copies, key)));
        }

        /** The source refuses everybody a version that it no longer has. */
        private void checkCopies(BucketState copies, String key) {
            for (Version copy : copies.history(key)) {
                List<Version> originals = seen.latest().history(key).stream()
                        .filter(version -> version.stored().equals(copy.stored())
                                || version.content().equals(copy.content()))
                        .toList();
                List<String> allowed = originals.stream()
                        .flatMap(version -> seen.latest().readers(version).stream())
                        .toList();
                require(
                        3,
                        allowed.containsAll(copies.readers(copy)),
                        copies.readers(copy) + " can read a version of " + key + " at the target");
                boolean mustEncrypt = copies.settings().encryptionKey().isPresent()
                        || originals.stream().anyMatch(Version::isEncrypted);
                require(
                        4,
                        copy.isMarker() || copy.isEncrypted() || !mustEncrypt,
                        "the disk of the target reveals " + key);
            }
        }

        private Set<String> readersAtSource(String key) {
            return seen.latest().current(key).map(seen.latest()::readers).orElse(Set.of());
        }

        private void checkRepetition() {
            BucketState first = seen.first().destination();
            Report again = seen.second().report();
            for (String key : after.histories().keySet()) {
                require(
                        5,
                        Lists.transform(first.history(key), Version::file)
                                .equals(Lists.transform(after.history(key), Version::file)),
                        "the second run has written " + key);
            }
            require(
                    5,
                    decided(first.settings()).equals(decided(after.settings())),
                    "the second run has changed settings");
            require(
                    5,
                    again.isClean() == report.isClean() && again.named().equals(report.named()),
                    "the second run says " + again.text() + ", and the first " + report.text());
        }

        private void checkFile(String key) {
            boolean hasVersions = draw.tool() == Tool.REBUILD;
            List<Version> wanted = hasVersions
                    ? seen.wanted().history(key)
                    : seen.wanted().current(key).stream().toList();
            List<Version> restored = hasVersions
                    ? after.history(key)
                    : after.current(key).stream().toList();
            if (report.named().contains(key)) {
                require(6, mayFail(key, wanted), "the good file " + key + " has failed: " + report.text());
            } else if (!Lists.transform(wanted, Version::essence).equals(Lists.transform(restored, Version::essence))) {
                require(
                        seen.damaged().isEmpty() ? 1 : 6,
                        false,
                        key + (restored.isEmpty() ? " is missing" : " differs") + ", and is not named: "
                                + report.text());
            } else {
                for (int at = 0; at < wanted.size(); at++) {
                    boolean isWritten = !Lists.transform(
                                    seen.before().history(key),
                                    old -> old.file().version())
                            .contains(restored.get(at).file().version());
                    if (isWritten && !wanted.get(at).isMarker()) {
                        checkReaders(key, wanted.get(at), restored.get(at));
                        checkProtection(key, wanted.get(at), restored.get(at));
                        Notes notes = restored.get(at).file().notes();
                        require(
                                10,
                                !notes.pairs().containsKey(MoveNote.NAME) && !MoveNote.isTagOfClaim(notes.tag()),
                                key + " has the claim of a move");
                    }
                }
            }
        }

        private boolean mayFail(String key, List<Version> wanted) {
            boolean isEncrypted = wanted.stream().anyMatch(Version::isEncrypted);
            return seen.damaged().contains(key)
                    || (draw.keys() == Keys.LOST && isEncrypted)
                    || (draw.keys() == Keys.NONE_AT_THE_DESTINATION
                            && (isEncrypted || after.settings().encryptionKey().isPresent()));
        }

        private void checkReaders(String key, Version original, Version restored) {
            Set<String> allowed = new TreeSet<>(seen.latest().readers(original));
            // A rebuild brings each version back in its place. The other tools make an old version the current one.
            if (!draw.appliesSettings()
                    && draw.tool() != Tool.REBUILD
                    && !readersAtSource(key).contains(BucketState.ANONYMOUS)) {
                allowed.remove(BucketState.ANONYMOUS);
            }
            require(3, allowed.containsAll(after.readers(restored)), after.readers(restored) + " can read " + key);
        }

        private void checkProtection(String key, Version original, Version restored) {
            // A rebuild gives a bucket that takes the salvaged settings its versions as they were.
            BucketSettings demands = draw.tool() == Tool.REBUILD ? seen.before().settings() : after.settings();
            boolean mustEncrypt =
                    demands.encryptionKey().isPresent() || (original.isEncrypted() && draw.tool() != Tool.IMPORT);
            require(4, restored.isEncrypted() || !mustEncrypt, key + " is stored as plain text");
            Hold hold = restored.file().notes().hold();
            Optional<String> lock = Optional.ofNullable(demands.notes().get(S3Notes.LOCK))
                    .filter(rule -> rule.equals(after.settings().notes().get(S3Notes.LOCK)));
            require(4, lock.isEmpty() || hold.mode() != Hold.Mode.NONE, key + " lacks the default retention");
            boolean keepsHolds = draw.tool() == Tool.REBUILD
                    || (draw.tool() == Tool.MIRROR_RESTORE && after.settings().holds());
            require(
                    4,
                    !keepsHolds
                            || hold.legal() == original.file().notes().hold().legal(),
                    key + " has lost its legal hold");
        }
    }
}
