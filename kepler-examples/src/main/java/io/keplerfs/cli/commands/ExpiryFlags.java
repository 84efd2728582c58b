package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryPage;
import io.keplerfs.ExpiryRule;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code kepler buckets} that set, try and remove expiry rules. */
final class ExpiryFlags {
    /** A file that was just written may have a date ahead of this machine's clock. */
    private static final Duration CLOCK_MARGIN = Duration.ofMinutes(5);

    @Option(
            names = "--expire",
            paramLabel = "BUCKET/PREFIX",
            description = "Delete what has this prefix when it reaches the age of --after.")
    private @Nullable FilePath toSet;

    @Option(
            names = "--after",
            paramLabel = "AGE",
            converter = Conversions.Age.class,
            description = "The age for --expire, from 1m, such as 2h or 30d.")
    private @Nullable Duration age;

    @Option(
            names = "--of",
            paramLabel = "KIND",
            description = "What expires: files (the default), old-versions or uploads.")
    private @Nullable String kind;

    @Option(names = "--dry-run", description = "List what the rule of --expire would delete now, and set nothing.")
    private boolean dryRun;

    @Option(
            names = "--clear-expiry",
            paramLabel = "BUCKET/PREFIX",
            description =
                    "Remove the expiry rules with exactly this prefix. With --of, remove only the rule of that kind.")
    private @Nullable FilePath toClear;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask on a terminal before --expire deletes existing files.")
    private boolean yes;

    boolean isEmpty() {
        return toSet == null && toClear == null;
    }

    /** @param changesMore whether the command has other work, which a dry run would not hold back */
    void check(boolean changesMore) {
        if ((toSet == null) != (age == null)) {
            throw new IllegalArgumentException("--expire BUCKET/PREFIX and --after AGE need each other");
        } else if (kind != null && isEmpty()) {
            throw new IllegalArgumentException("--of needs --expire or --clear-expiry");
        } else if (toSet != null && toClear != null) {
            throw new IllegalArgumentException("give --expire or --clear-expiry, not both");
        } else if (dryRun && (toSet == null || changesMore)) {
            throw new IllegalArgumentException("--dry-run is only for --expire, without other changes");
        }
        var unused = toSet == null ? kind() : rule(toSet);
    }

    private ExpiryRule.Kind kind() {
        String word = kind;
        return word == null ? ExpiryRule.Kind.FILES : Words.named("--of", () -> ExpiryRule.Kind.parse(word));
    }

    private ExpiryRule rule(FilePath place) {
        return new ExpiryRule(place.key(), kind(), Objects.requireNonNull(age));
    }

    void run(KeplerCluster cluster, CommandEnvironment environment, Output output) throws IOException {
        if (toSet != null && toSet.key().contains("*")) {
            output.note("a prefix has no wildcards, so its * matches only itself");
        }
        if (toSet != null && dryRun) {
            tryRule(cluster.bucket(toSet.bucket()), rule(toSet), output);
        } else if (toSet != null) {
            ExpiryRule rule = rule(toSet);
            announce(cluster, toSet, environment, output);
            BucketInfo bucket = change(cluster, toSet.bucket(), settings -> settings.withExpiry(rule), output);
            if (rule.kind() == ExpiryRule.Kind.FILES
                    && bucket.settings().versioning() != BucketSettings.Versioning.OFF
                    && bucket.settings().expiry().stream()
                            .noneMatch(other -> other.kind() == ExpiryRule.Kind.OLD_VERSIONS
                                    && rule.prefix().startsWith(other.prefix()))) {
                output.note(
                        "the bucket keeps expired files as old versions. To free their space, add a rule with --of old-versions");
            }
        } else if (toClear != null) {
            clear(cluster, toClear, output);
        }
    }

    /** Says what a new rule will delete. A person has to confirm a loss, and also one that cannot be counted. */
    private void announce(KeplerCluster cluster, FilePath place, CommandEnvironment environment, Output output)
            throws IOException {
        ExpiryRule rule = rule(place);
        if (cluster.bucketInfo(place.bucket()).settings().expiry().contains(rule)) {
            return;
        }
        String effect;
        boolean isHarmless = false;
        try {
            Bucket bucket = cluster.bucket(place.bucket());
            Instant now = Instant.now();
            long all = bucket.countExpired(rule, now.plus(rule.age()).plus(CLOCK_MARGIN));
            long due = all == 0 ? 0 : Math.min(all, bucket.countExpired(rule, now));
            isHarmless = all == 0;
            effect = "the rule will delete " + existing(all, rule.kind()) + " of " + place
                    + (isHarmless ? "" : ": " + due + " now, and " + (all - due) + " at the age of " + rule.ageText());
        } catch (ForbiddenException | UnavailableException uncounted) {
            effect = "what the rule will delete of " + place + " cannot be counted: " + uncounted.getMessage();
        }
        if (isHarmless || yes || !environment.terminal()) {
            output.note(effect);
        } else if (!ConfirmationFlag.ask(effect + ". Set it?", environment)) {
            throw new PreconditionFailedException("the expiry rule for " + place + " was not confirmed");
        }
    }

    private static String existing(long count, ExpiryRule.Kind kind) {
        String noun = switch (kind) {
            case FILES -> "existing file";
            case OLD_VERSIONS -> "existing old version";
            case UPLOADS -> "existing upload";
        };
        return Amounts.of(count, noun, noun + "s");
    }

    /** A mistyped prefix must not pass for a rule that is gone. */
    private void clear(KeplerCluster cluster, FilePath place, Output output) throws IOException {
        Predicate<ExpiryRule> named =
                rule -> rule.prefix().equals(place.key()) && (kind == null || rule.kind() == kind());
        if (cluster.bucketInfo(place.bucket()).settings().expiry().stream().noneMatch(named)) {
            throw new NotFoundException(
                    "there is no such expiry rule for " + place + ". 'kepler buckets' lists the rules");
        }
        var unused = change(
                cluster,
                place.bucket(),
                settings -> settings.withExpiryRules(
                        settings.expiry().stream().filter(named.negate()).toList()),
                output);
    }

    private static BucketInfo change(
            KeplerCluster cluster, String name, UnaryOperator<BucketSettings> change, Output output)
            throws IOException {
        BucketInfo bucket = cluster.changeBucket(name, change);
        output.changes().add("set the expiry rules of " + name);
        output.result(() -> BucketsCommand.line(bucket, true) + lines(bucket), () -> JsonShapes.bucket(bucket));
        return bucket;
    }

    private static void tryRule(Bucket bucket, ExpiryRule rule, Output output) {
        long count = 0;
        long bytes = 0;
        for (ExpiryPage.Item item : bucket.dryRunExpiry(rule, Instant.now())) {
            String id = rule.kind() == ExpiryRule.Kind.FILES && !item.marker() ? "" : "  " + item.id();
            output.item(() -> "would delete " + new FilePath(bucket.name(), item.key()) + id, () -> json(bucket, item));
            count++;
            bytes += item.sizeBytes();
        }
        output.note("dry run: the rule would delete " + count + " now, with " + bytes + " bytes");
    }

    private static JsonObject json(Bucket bucket, ExpiryPage.Item item) {
        JsonObject json = BucketsCommand.named("bucket", bucket.name());
        json.addProperty("key", item.key());
        json.addProperty("id", item.id());
        json.addProperty("sizeBytes", item.sizeBytes());
        json.addProperty("writtenAt", item.writtenAt().toString());
        json.addProperty("marker", item.marker());
        return json;
    }

    /** A node of 0.1.0-M8 lists no long notes, but has the short one of the round. */
    static BucketInfo withRules(KeplerCluster cluster, BucketInfo listed) throws IOException {
        Map<String, String> notes = listed.settings().notes();
        try {
            return notes.containsKey(ExpiryNote.ROUND) && !notes.containsKey(ExpiryNote.RULES)
                    ? cluster.bucketInfo(listed.name())
                    : listed;
        } catch (NotFoundException deletedMeanwhile) {
            return listed;
        }
    }

    /** A line for each rule, each after a line break. */
    static String lines(BucketInfo bucket) {
        Map<String, String> notes = bucket.settings().notes();
        boolean hasS3Rules = notes.containsKey(S3Notes.LIFECYCLE);
        return bucket.settings().expiry().stream()
                .map(rule -> "\n  " + rule.kind().word() + " of " + new FilePath(bucket.name(), rule.prefix())
                        + " expire after " + rule.ageText())
                .collect(Collectors.joining("", "", hasS3Rules ? "\n  has lifecycle rules of S3" : ""));
    }
}
