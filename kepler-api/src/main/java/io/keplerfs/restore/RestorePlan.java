package io.keplerfs.restore;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.CopyAccess;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.KeplerProvider;
import io.keplerfs.LostHistory;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Makes the decisions of {@code mirror restore}, {@code restore}, {@code rebuild} and {@code import}: which settings the destination
 * gets, and which grants, retention and encryption each file gets. It has no I/O. Immutable.
 *
 * <p>A bucket that has files or settings keeps its settings, unless the operator asks for those of the backup. A bucket without both
 * counts as new and gets those of the backup, because applications create their buckets when they start.
 */
public final class RestorePlan {
    /** A bucket has this empty note from the first step of a restore that sets it up until the last, so that a repetition can complete it. */
    public static final String RESTORING = S3Notes.RESTORING;

    /** The value of {@link #RESTORING} after a restore that has set all settings, and lacks files. A repetition only adds those. */
    private static final String ONLY_FILES = "files";

    /**
     * This note of a bucket names the other bucket whose copy was restored into it. It lets that restore be repeated. A backup has it too,
     * so that the copies of a drill do not pass for those of its original. It is no setting, and counts in no comparison.
     */
    public static final String RESTORED_FROM = "kepler.restored-from";

    /** As {@link #RESTORED_FROM}, but only of a bucket that this restore has set up. A repetition brings it the new denials of the original. */
    public static final String SPARE_OF = "kepler.spare-of";

    /** This note has the time at which a bucket of copies last became the live one. A mirror must adopt such a bucket, even an empty one. */
    public static final String PROMOTED = "kepler.promoted";

    /** Follows each advice to apply the settings of a backup. */
    public static final String RISK_OF_APPLYING =
            "Unless you restore to a time, --apply-settings sets the expiry rules of the backup, which can delete files. "
                    + "It also sets the grants of the backup. That can make private files public if you have revoked a grant since,"
                    + " or if the bucket gets or has files that a grant was not meant for, such as those of an earlier time";

    public static final String REGION = "s3.location";

    private static final Set<String> OF_CREATION = Set.of(S3Notes.OWNER, REGION, ExpiryNote.RULES);

    private static final Map<String, String> NAMES = Map.ofEntries(
            Map.entry(S3Notes.POLICY, "policy"),
            Map.entry(S3Notes.ACL, "ACL"),
            Map.entry(S3Notes.OWNER, "owner"),
            Map.entry(S3Notes.OWNERSHIP, "ownership controls"),
            Map.entry(S3Notes.BLOCK, "access block"),
            Map.entry(S3Notes.ENCRYPTION, "encryption"),
            Map.entry(S3Notes.LIFECYCLE, "lifecycle"),
            Map.entry(ExpiryNote.RULES, "expiry"),
            Map.entry("s3.cors", "CORS"),
            Map.entry("s3.website", "website"),
            Map.entry("s3.tagging", "tags"),
            Map.entry(S3Notes.LOCK, "object lock"),
            Map.entry(REGION, "region"));

    /** Why the operator's flag does not change a setting. The text of a difference ends with it. */
    private enum Fixed {
        POLICY("A bucket with another name gets only the Deny statements of the policy"),
        ENCRYPTION("A restore never turns it off"),
        RULES("A point-in-time restore never changes rules"),
        VERSIONING("That cannot be undone");

        private final String ending;

        Fixed(String sentence) {
            this.ending = ". " + sentence;
        }
    }

    /** The command that restores. */
    public enum Tool {
        MIRROR_RESTORE,
        /** Its destination is often a spare bucket that is deleted later, so it gets only versioning, encryption and denials. */
        RESTORE,
        /** It turns versioning and holds on by itself, in the order that the versions need. It removes no setting. */
        REBUILD,
        IMPORT
    }

    /**
     * Where the files come from.
     *
     * @param bucket the name of the original
     * @param settings of the original, empty if they are unknown
     * @param isPast whether the files are those of an earlier time
     * @param hasOriginal whether the cluster has the original or its live successor, whose owner may have closed it since
     */
    public record Backup(
            Tool tool, String bucket, Optional<BucketSettings> settings, boolean isPast, boolean hasOriginal) {}

    private final KeplerProvider provider = KeplerProvider.find();
    private final Backup backup;
    private final String name;
    private final boolean hasOtherName;
    private final BucketSettings found;
    private final boolean appliesSettings;
    private final BucketSettings original;
    private final BucketSettings wanted;
    private final boolean isNew;
    private final BucketSettings present;
    private final CopyAccess access;

    /**
     * @param name of the destination
     * @param found the settings of the destination, or the defaults if it is missing
     * @param appliesSettings whether the operator has asked for the settings and the ACLs of the backup
     */
    public RestorePlan(Backup backup, String name, BucketSettings found, boolean hasFiles, boolean appliesSettings) {
        this.backup = backup;
        this.name = name;
        this.hasOtherName = !name.equals(backup.bucket);
        this.found = found;
        this.appliesSettings = appliesSettings && backup.settings.isPresent();
        this.original = portable(backup.settings.orElse(BucketSettings.DEFAULTS));
        this.wanted = withDenials(wantedAs(name));
        this.isNew = (hasOtherName || !backup.hasOriginal) && isUndecided(hasFiles);
        this.present = beforeFiles(found);
        this.access = backup.settings
                .map(settings -> CopyAccess.between(backup.bucket, settings, name, present))
                .orElse(CopyAccess.UNKNOWN_SOURCE);
    }

    /** An import brings no settings and no grants. */
    public static RestorePlan ofImport(String name, BucketSettings found) {
        return new RestorePlan(new Backup(Tool.IMPORT, name, Optional.empty(), false, false), name, found, true, false);
    }

    /**
     * A policy names its bucket. Under another name, a wildcard could let its grants match, and not its denials. Such a bucket is also
     * usually a drill, which nobody could remove if its files got the default retention.
     */
    private BucketSettings wantedAs(String name) {
        if (backup.tool == Tool.RESTORE) {
            return only(BucketSettings.DEFAULTS.withVersioning(Versioning.ON), original, S3Notes.ENCRYPTION::equals);
        } else if (backup.tool == Tool.REBUILD) {
            return only(BucketSettings.DEFAULTS, original, note -> true);
        }
        BucketSettings settings = hasOtherName ? original.withoutNote(S3Notes.POLICY) : original;
        settings = hasOtherName && !appliesSettings ? settings.withoutNote(S3Notes.LOCK) : settings;
        return settings.equals(original)
                ? original
                : withAcl(settings, CopyAccess.between(backup.bucket, original, name, settings)::notesOf);
    }

    /** Under another name, the files must stay closed to those whom the policy of the original denies. */
    private BucketSettings withDenials(BucketSettings settings) {
        return hasOtherName ? provider.withDenialsOf(backup.bucket, original, name, settings) : settings;
    }

    /** Whether the policy of a bucket with another name comes from this restore, or from an earlier one of the same backup. */
    private boolean bringsDenials(BucketSettings settings) {
        return hasOtherName
                && wanted.notes().containsKey(S3Notes.POLICY)
                && (appliesSettings
                        || isEqual(wanted, settings, S3Notes.POLICY)
                        || backup.bucket.equals(settings.notes().get(SPARE_OF)));
    }

    /** What a new bucket begins with. A drill must not open a second time what the owner of the original may have closed. */
    private BucketSettings fresh() {
        BucketSettings fresh = only(wanted, wanted, note -> !comesLast(note));
        return backup.hasOriginal ? withAcl(fresh, acl -> CopyAccess.withoutNewGrants(acl, Optional.empty())) : fresh;
    }

    /** Whether an earlier restore has set the destination up, and has run to its end with failures. */
    public boolean followsAFullPass() {
        return backup.tool == Tool.MIRROR_RESTORE
                && ONLY_FILES.equals(asRunning(found.notes().getOrDefault(RESTORING, "")));
    }

    /** Whether nobody has decided anything about the destination but an interrupted restore. */
    private boolean isUndecided(boolean hasFiles) {
        boolean isResumed = found.notes().containsKey(RESTORING);
        return !followsAFullPass()
                && original.expiry().containsAll(found.expiry())
                && (isResumed || (!hasFiles && found.versioning() == Versioning.OFF))
                && differingNotes(isResumed ? fresh() : BucketSettings.DEFAULTS, found)
                        .allMatch(RestorePlan::isOfCreation);
    }

    /** The settings of the destination while the files are written. Some {@linkplain #comesLast come later}. */
    public BucketSettings beforeFiles(BucketSettings now) {
        boolean isInPlace = backup.tool == Tool.RESTORE && !hasOtherName;
        BucketSettings next = isInPlace ? now : withRestoring(now, RestorePlan::asRunning);
        if (isNew) {
            next = withNotes(fresh(), withVersioning(wanted, next), Predicate.not(now.notes()::containsKey));
            next = backup.tool == Tool.RESTORE ? next : next.withNote(RESTORING, "");
            next = hasOtherName && backup.tool != Tool.REBUILD ? next.withNote(SPARE_OF, backup.bucket) : next;
        }
        if (appliesSettings && backup.tool != Tool.RESTORE) {
            Predicate<String> stays = note -> comesLast(note) || (hasOtherName && note.equals(S3Notes.POLICY));
            next = keepingEncryption(now, withNotes(wanted, withVersioning(wanted, next), stays.negate()));
        }
        if (bringsDenials(next)) {
            next = sparingTheCaller(withDenials(next));
        }
        return backup.tool == Tool.MIRROR_RESTORE && hasOtherName ? next.withNote(RESTORED_FROM, backup.bucket) : next;
    }

    /** A backup has only the latest rules, and one of them may have deleted what a restore to a time has brought back. */
    public BucketSettings afterFiles(BucketSettings now) {
        boolean setsRules = (isNew || appliesSettings) && !backup.isPast;
        return withNotes(wanted, now.withoutNote(RESTORING), note -> setsRules && comesLast(note));
    }

    /** The settings after a restore of some files, which sets no rules. A new bucket may wait for the restore of all files, unless it is a spare one, whose denials must hold. */
    public BucketSettings afterSelection(BucketSettings now) {
        boolean isSpare = backup.tool == Tool.RESTORE || (hasOtherName && backup.hasOriginal);
        boolean waits = !isSpare && (isNew || found.notes().containsKey(RESTORING));
        return bringsDenials(now) && !waits ? now.withoutNote(RESTORING) : waiting(now);
    }

    private static BucketSettings waiting(BucketSettings now) {
        return withRestoring(now, value -> S3Notes.RESTORE_WAITS + asRunning(value));
    }

    private static String asRunning(String value) {
        return value.startsWith(S3Notes.RESTORE_WAITS) ? value.substring(S3Notes.RESTORE_WAITS.length()) : value;
    }

    private static BucketSettings withRestoring(BucketSettings now, UnaryOperator<String> change) {
        String value = now.notes().get(RESTORING);
        return value == null ? now : now.withNote(RESTORING, change.apply(value));
    }

    /** Marks a bucket with a policy as restoring, so that no Deny stops the caller. It does not count as new for that. */
    public static BucketSettings sparingTheCaller(BucketSettings now) {
        return now.notes().containsKey(S3Notes.POLICY) && !now.notes().containsKey(RESTORING)
                ? now.withNote(RESTORING, ONLY_FILES)
                : withRestoring(now, RestorePlan::asRunning);
    }

    /** As {@link #afterFiles}, if files are still to come. A lost bucket stays restoring, so that these get their ACLs too. */
    public BucketSettings afterSomeFiles(BucketSettings now) {
        return isLastWord() && backup.settings.isPresent()
                ? waiting(afterFiles(now).withNote(RESTORING, ONLY_FILES))
                : afterFiles(now);
    }

    /** Whether the owner can have decided nothing after the backup. */
    private boolean isLastWord() {
        boolean continues = backup.tool == Tool.MIRROR_RESTORE && found.notes().containsKey(RESTORING);
        return (isNew || continues) && !backup.hasOriginal && !backup.isPast;
    }

    /** A destination that keeps its own policy must not open the files to those whom the original denies. */
    void requireDenials() throws PreconditionFailedException {
        if (provider.lacksDenialOfReads(backup.bucket, original, name, present)) {
            throw new PreconditionFailedException("the policy of the backup has a Deny of reads that " + name
                    + " lacks, so no file was restored. Add that statement to its policy, or pass --apply-settings."
                    + " Either needs the permissions read, write and buckets. " + RISK_OF_APPLYING);
        }
    }

    /** Whether the destination gets the settings of the backup without the operator's flag. */
    public boolean isNew() {
        return isNew;
    }

    /** The settings of the destination while the files are written. */
    public BucketSettings present() {
        return present;
    }

    /** The settings of a bucket with an owner's decisions that the operator's flag has changed. */
    public List<String> applied(BucketSettings after) {
        return appliesSettings && !isNew ? List.copyOf(compare(after, found).keySet()) : List.of();
    }

    /** Says for each setting to report, by its name for people, how it differs from the backup, and why no flag changes that. */
    public Map<String, String> differences(BucketSettings after) {
        Map<String, String> differing = backup.settings.isPresent() ? compare(original, after) : new TreeMap<>();
        fixed(after).forEach((setting, why) -> differing.computeIfPresent(setting, (same, how) -> how + why.ending));
        return differing;
    }

    /** Whether the operator's flag would remove one of the {@link #differences}. */
    public boolean canApply(BucketSettings after) {
        return !fixed(after).keySet().containsAll(differences(after).keySet());
    }

    private Map<String, Fixed> fixed(BucketSettings after) {
        Map<String, Fixed> reasons = new HashMap<>();
        if (hasOtherName) {
            reasons.put(nameOf(S3Notes.POLICY), Fixed.POLICY);
        }
        if (!keepingEncryption(after, original).equals(original)) {
            reasons.put(nameOf(S3Notes.ENCRYPTION), Fixed.ENCRYPTION);
        }
        for (String rules : backup.isPast ? List.of(ExpiryNote.RULES, S3Notes.LIFECYCLE) : List.<String>of()) {
            reasons.put(nameOf(rules), Fixed.RULES);
        }
        BucketSettings nearest = only(withVersioning(original, after), original, note -> true);
        compare(original, nearest).forEach((fixed, how) -> reasons.put(fixed, Fixed.VERSIONING));
        return reasons;
    }

    /** The notes of the backup that the bucket lacks, or has in another form. A rebuild reports them as lost. */
    public List<String> lostNotes(BucketSettings after) {
        return differingNotes(original, after)
                .filter(original.notes()::containsKey)
                .toList();
    }

    /** The names of the settings with which a backup protects its files, and which the bucket lacks or has in another form. */
    public static Set<String> stricter(BucketSettings backup, BucketSettings bucket) {
        Set<String> stricter =
                new TreeSet<>(compare(keepingEncryption(backup, bucket), bucket).keySet());
        for (String note : KeplerProvider.find().protectiveNotes(backup)) {
            if (!isEqual(backup, bucket, note)) {
                stricter.add(nameOf(note));
            }
        }
        if (backup.versioning() == Versioning.ON) {
            stricter.addAll(compare(withVersioning(backup, bucket), bucket).keySet());
        }
        return stricter;
    }

    public boolean appliesSettings() {
        return appliesSettings;
    }

    /** The notes of a file with only those grants that count for its original, and without tags that no write takes. */
    public Notes countingGrants(Notes file) {
        return provider.withoutMalformedTags(access.notesOf(file));
    }

    /**
     * The notes for a file that is written, without the grants that its owner may have revoked. Public grants come back only if the
     * backup is the owner's last word.
     *
     * @param newer the notes of the file that it replaces, or of a later version of the original
     */
    public Notes grantsOf(Notes file, Optional<Notes> newer) {
        boolean isLastWord = isLastWord() && newer.isEmpty();
        return appliesSettings || isLastWord
                ? countingGrants(file)
                : CopyAccess.withoutNewGrants(countingGrants(file), newer);
    }

    /** Gives the notes of a file that is written now the default retention of the destination, unless they have a retention. */
    public Notes withRetention(Notes file, Instant now) {
        return provider.withDefaultRetention(present, file, now);
    }

    /**
     * Whether a setting waits until the files are written. Rules would expire what is yet to be replaced. A rebuild keeps the old holds,
     * and the default retention of the old bucket may be newer than the files.
     */
    private boolean comesLast(String note) {
        return ExpiryNote.hasRules(note) || (backup.tool == Tool.REBUILD && note.equals(S3Notes.LOCK));
    }

    /** Whether the destination encrypts a file that is written now. */
    public boolean encrypts() {
        return present.encryptionKey().isPresent();
    }

    /** The tag of an imported file. An MD5 in the clear would let anybody test guesses about an encrypted content. */
    public String tagOf(String etag) {
        return encrypts() ? "" : etag;
    }

    /** S3's CreateBucket sets an owner and a region by itself, and an application may set its expiry rules at each start. */
    public static boolean isOfCreation(String note) {
        return OF_CREATION.contains(note) || note.startsWith(ExpiryNote.OF_APPLICATION);
    }

    /** The settings without mirrors, webhooks and the notes that a cluster writes by itself. A backup has only these. */
    public static BucketSettings portable(BucketSettings settings) {
        return only(settings, settings, note -> switch (note) {
            case S3Notes.LIFECYCLE_ROUND, ExpiryNote.ROUND, SPARE_OF, RESTORING, PROMOTED -> false;
            // A user's own note may have one of these two names.
            case ExpiredHistory.NOTE -> ExpiredHistory.of(settings).equals(ExpiredHistory.NONE);
            case "kepler.followers" -> !settings.notes().getOrDefault(note, "").startsWith("{\"format\":");
            default -> true;
        });
    }

    /** The versioning and holds of the first, with the chosen notes of the second. */
    private static BucketSettings only(BucketSettings modes, BucketSettings source, Predicate<String> chosen) {
        Map<String, String> notes = new HashMap<>(source.notes());
        notes.keySet().removeIf(chosen.negate());
        return new BucketSettings(modes.versioning(), modes.holds(), notes);
    }

    /** The bucket with the chosen notes as the source has or lacks them. */
    private BucketSettings withNotes(BucketSettings source, BucketSettings bucket, Predicate<String> chosen) {
        Map<String, String> notes = new HashMap<>(bucket.notes());
        if (backup.tool != Tool.REBUILD) {
            portable(bucket).notes().keySet().stream().filter(chosen).forEach(notes::remove);
        }
        notes.putAll(only(source, source, chosen).notes());
        return new BucketSettings(bucket.versioning(), bucket.holds(), notes);
    }

    /** Holds cannot be turned off, and versioning can only be suspended. */
    private static BucketSettings withVersioning(BucketSettings source, BucketSettings bucket) {
        boolean holds = bucket.holds() || source.holds();
        Versioning versioning = source.versioning() == Versioning.OFF ? bucket.versioning() : source.versioning();
        return new BucketSettings(holds ? Versioning.ON : versioning, holds, bucket.notes());
    }

    private static BucketSettings keepingEncryption(BucketSettings now, BucketSettings next) {
        return now.encryptionKey().isPresent() && next.encryptionKey().isEmpty()
                ? next.withNote(S3Notes.ENCRYPTION, now.notes().getOrDefault(S3Notes.ENCRYPTION, ""))
                : next;
    }

    private static BucketSettings withAcl(BucketSettings settings, UnaryOperator<Notes> change) {
        Notes grants = Notes.NONE.with(S3Notes.ACL, settings.notes().getOrDefault(S3Notes.ACL, ""));
        String acl = change.apply(grants).pairs().getOrDefault(S3Notes.ACL, "");
        return acl.isEmpty() ? settings.withoutNote(S3Notes.ACL) : settings.withNote(S3Notes.ACL, acl);
    }

    /** Says how each setting differs, by its name for people. */
    public static Map<String, String> compare(BucketSettings backup, BucketSettings bucket) {
        Map<String, String> differing = new TreeMap<>();
        if (backup.versioning() != bucket.versioning()) {
            differing.put("versioning", between(backup.versioning(), bucket.versioning()));
        }
        if (backup.holds() != bucket.holds()) {
            differing.put("holds", backup.holds() ? between("on", "off") : between("off", "on"));
        }
        differingNotes(backup, bucket).forEach(note -> {
            String how = backup.notes().containsKey(note)
                    ? "the backup has another value"
                    : "only the bucket has this setting";
            differing.put(nameOf(note), bucket.notes().containsKey(note) ? how : "only the backup has this setting");
        });
        return differing;
    }

    private static Stream<String> differingNotes(BucketSettings backup, BucketSettings bucket) {
        return Stream.of(backup, bucket)
                .flatMap(settings -> portable(settings).notes().keySet().stream())
                .filter(note ->
                        !note.equals(RESTORED_FROM) && !note.equals(LostHistory.NOTE) && !isEqual(backup, bucket, note))
                .distinct()
                .sorted();
    }

    private static boolean isEqual(BucketSettings one, BucketSettings other, String note) {
        return Objects.equals(one.notes().get(note), other.notes().get(note));
    }

    private static String between(Object ofBackup, Object ofBucket) {
        return (ofBackup + " in the backup, and " + ofBucket + " in the bucket").toLowerCase(Locale.ROOT);
    }

    /** The name of a setting for people. */
    public static String nameOf(String note) {
        return NAMES.getOrDefault(note, "note " + note);
    }
}
