package io.keplerfs.sim.backups;

import com.google.common.collect.Sets;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.text.S3Notes;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a seed has chosen for one run of {@link BackupLaws}.
 *
 * @param settings of the source, without its encryption
 * @param isPast whether the tool restores the time between the two rounds of writes
 */
record BackupDraw(
        Tool tool,
        TargetKind target,
        BucketSettings settings,
        Encryption encryption,
        Destination destination,
        Keys keys,
        Damage damage,
        boolean isPast,
        boolean appliesSettings,
        Set<Twist> twists) {
    /** A story has any number of these. */
    enum Twist {
        /** Files are also appended to, patched and renamed. */
        CHANGES_IN_PLACE,
        /** The bucket has a lock, a reservation, a draft and the claims of moves. The backup has them too, as that of an old mirror does. */
        KEYS_OF_A_FILE_SYSTEM,
        /** Some files are SSE-S3 objects from a time without a key file. */
        UNPROTECTED_DATA_KEYS,
        /** The check is a drill into the bucket that an earlier drill has filled before the damage. */
        REPEATED_DRILL,
        /** The source is full during the check. */
        FULL_QUOTA
    }

    boolean has(Twist twist) {
        return twists.contains(twist);
    }

    enum Tool {
        MIRROR_RESTORE,
        RESTORE,
        REBUILD,
        IMPORT
    }

    enum TargetKind {
        NONE,
        S3,
        KEPLER_WITHOUT_KEYS,
        KEPLER_WITH_THE_SAME_KEYS,
        /** Its bucket encrypts too. */
        KEPLER_WITH_OTHER_KEYS
    }

    enum Encryption {
        NEVER,
        ALWAYS,
        AFTER_SOME_FILES
    }

    enum Destination {
        MISSING,
        /** As {@code INITIAL_BUCKETS}, Spring and {@code createBucket} leave it. */
        JUST_CREATED,
        HAS_A_FILE,
        ENCRYPTS,
        HAS_DEFAULT_RETENTION,
        HAS_EXPIRY_RULE,
        THE_SOURCE;

        BucketSettings settings() {
            return switch (this) {
                case MISSING, JUST_CREATED, HAS_A_FILE, THE_SOURCE -> BucketSettings.DEFAULTS;
                case ENCRYPTS -> BucketSettings.DEFAULTS.withEncryption();
                case HAS_DEFAULT_RETENTION -> withRetention(BucketSettings.DEFAULTS, 2);
                case HAS_EXPIRY_RULE -> BucketSettings.DEFAULTS.withExpiry("", Duration.ofHours(2));
            };
        }
    }

    enum Keys {
        STAY,
        SOURCE_ROTATES,
        TARGET_ROTATES,
        BOTH_ROTATE,
        /** The key files of source and destination have only a newly generated key. */
        LOST,
        NONE_AT_THE_DESTINATION
    }

    enum Damage {
        NONE,
        /** More files in a row than make a tool believe in an outage. */
        REFUSED_FOLDER,
        LOST_COPY,
        BYTE_OF_CONTENT,
        BYTE_OF_METADATA,
        BYTE_OF_PARTS
    }

    static BackupDraw of(SplittableRandom random, Predicate<BackupDraw> isWanted) {
        return Stream.generate(() -> any(random)).filter(isWanted).findFirst().orElseThrow();
    }

    /**
     * Whether the cluster of any {@code Plan} can be the destination. Its nodes have one fixed key. An S3 server has sockets and the real
     * clock, and {@code restore} has threads of its own and the real clock, so no seed would replay them.
     */
    boolean fitsAnyPlan() {
        return tool != Tool.RESTORE
                && target != TargetKind.S3
                && (keys == Keys.STAY || (keys == Keys.SOURCE_ROTATES && !isPast));
    }

    private static BackupDraw any(SplittableRandom random) {
        Tool tool = random.nextInt(3) == 0 ? Tool.MIRROR_RESTORE : oneOf(random, Tool.values());
        TargetKind target = switch (tool) {
            case MIRROR_RESTORE -> TargetKind.values()[random.nextInt(1, TargetKind.values().length)];
            case IMPORT -> TargetKind.S3;
            case RESTORE, REBUILD -> TargetKind.NONE;
        };
        Destination destination = oneOf(random, Destination.values());
        if (destination == Destination.THE_SOURCE && tool != Tool.RESTORE) {
            destination = Destination.JUST_CREATED;
        }
        Keys keys = oneOf(random, Keys.values());
        boolean keysFit = switch (keys) {
            case STAY, SOURCE_ROTATES, LOST -> tool != Tool.IMPORT;
            case TARGET_ROTATES, BOTH_ROTATE ->
                target == TargetKind.KEPLER_WITH_THE_SAME_KEYS || target == TargetKind.KEPLER_WITH_OTHER_KEYS;
            case NONE_AT_THE_DESTINATION ->
                tool == Tool.MIRROR_RESTORE || (tool == Tool.REBUILD && destination != Destination.ENCRYPTS);
        };
        Damage damage = switch (tool) {
            case MIRROR_RESTORE -> oneOf(random, Damage.values());
            case REBUILD -> Damage.LOST_COPY;
            case IMPORT -> random.nextBoolean() ? Damage.REFUSED_FOLDER : Damage.NONE;
            case RESTORE -> Damage.NONE;
        };
        return new BackupDraw(
                tool,
                target,
                settings(random, tool == Tool.RESTORE),
                oneOf(random, Encryption.values()),
                destination,
                keysFit ? keys : Keys.STAY,
                random.nextInt(4) == 0 ? Damage.NONE : damage,
                // An S3 server has the real clock, by which the rounds are too close together.
                tool == Tool.RESTORE
                        || (tool == Tool.MIRROR_RESTORE && target != TargetKind.S3 && random.nextInt(3) == 0),
                tool != Tool.IMPORT && random.nextInt(5) == 0,
                Stream.of(Twist.values()).filter(twist -> random.nextBoolean()).collect(Sets.toImmutableEnumSet()));
    }

    private static BucketSettings settings(SplittableRandom random, boolean needsVersions) {
        BucketSettings settings = needsVersions || random.nextBoolean()
                ? BucketSettings.DEFAULTS.withVersioning(Versioning.ON)
                : BucketSettings.DEFAULTS;
        settings = random.nextInt(4) == 0 ? withRetention(settings, 1) : settings;
        settings = random.nextInt(4) == 0 ? settings.withExpiry("tmp/", Duration.ofDays(30)) : settings;
        String policy = """
                {"Statement": {"Effect": "%s", "Principal": {"AWS": "bob"}, "Action": "s3:GetObject", "Resource": "*"}}""";
        return switch (random.nextInt(8)) {
            case 0 -> settings.withNote(S3Notes.POLICY, policy.formatted("Allow"));
            case 1 -> settings.withNote(S3Notes.POLICY, policy.formatted("Deny"));
            case 2 ->
                settings.withNote(
                        S3Notes.OWNERSHIP,
                        ObjectOwnership.BUCKET_OWNER_ENFORCED.toXml().toString());
            case 3 ->
                settings.withNote(
                        S3Notes.BLOCK,
                        "<PublicAccessBlockConfiguration><IgnorePublicAcls>true</IgnorePublicAcls>"
                                + "</PublicAccessBlockConfiguration>");
            default -> settings;
        };
    }

    private static BucketSettings withRetention(BucketSettings settings, int days) {
        return settings.withVersioning(Versioning.ON)
                .withHolds()
                .withNote(
                        S3Notes.LOCK,
                        "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                                + "<Mode>GOVERNANCE</Mode><Days>" + days
                                + "</Days></DefaultRetention></Rule></ObjectLockConfiguration>");
    }

    private static <T> T oneOf(SplittableRandom random, T[] values) {
        return values[random.nextInt(values.length)];
    }

    /** The choices by which a test counts what its seeds have reached. */
    List<Enum<?>> choices() {
        return Stream.<Enum<?>>concat(Stream.of(tool, target, encryption, destination, keys, damage), twists.stream())
                .toList();
    }
}
