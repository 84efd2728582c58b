package io.keplerfs.base.notes;

import io.keplerfs.BucketSettings;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.admin.FollowerStatus.Kind;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.values.Target;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Says that the changes of a bucket go to a target. The note {@value ReservedNotes#FOLLOWERS} has one rule for each target:
 *
 * <pre>
 * {"format":1,"rules":[{"target":"offsite","kind":"mirror","start":1767225600000,"from":"","paused":false,"resumes":0,"options":{}}]}
 * </pre>
 *
 * @param startMillis tells this rule from earlier ones for the same target. A follower with another value begins anew
 * @param from the cursor at which it begins. Empty to begin with every file
 * @param resumes counts how often an operator has resumed it. When this changes, the follower tries its failed keys. See also {@link #afterGap}
 * @param options what the delivery needs to know
 */
public record FollowRule(
        String target,
        Kind kind,
        long startMillis,
        Optional<String> from,
        boolean paused,
        int resumes,
        Map<String, String> options) {
    /** Each rule reads the feed of its bucket by itself. */
    public static final int MAX_RULES = 16;

    private static final int FORMAT = 1;
    private static final String DELETES = "deletes";
    private static final String HISTORY = "history";

    private static final Codec<FollowRule> RULE = Codec.object(json -> new FollowRule(
            json.field("target", FollowRule::target, Codec.TEXT),
            json.field("kind", FollowRule::kind, Codec.word(Kind.class)),
            json.field("start", FollowRule::startMillis, Codec.LONG),
            Optional.of(json.field("from", rule -> rule.from.orElse(""), Codec.TEXT))
                    .filter(cursor -> !cursor.isEmpty()),
            json.field("paused", FollowRule::paused, Codec.BOOLEAN),
            json.field("resumes", FollowRule::resumes, Codec.INT),
            json.field("options", FollowRule::options, Codec.SORTED_PAIRS)));

    private static final Codec<List<FollowRule>> NOTE = RULE.listIn(FORMAT, "rules");

    public FollowRule {
        Target.checkName(target);
        options = Map.copyOf(options);
        if (kind == Kind.WEBHOOK) {
            WebhookOptions unusedButChecked = WebhookOptions.fromPairs(options);
        }
    }

    public static FollowRule mirror(String target, long nowMillis, MirrorOptions options) {
        Map<String, String> pairs = Map.of(DELETES, "" + options.deletes(), HISTORY, "" + options.history());
        return new FollowRule(target, Kind.MIRROR, nowMillis, Optional.empty(), false, 0, pairs);
    }

    /** @param cursor from {@link io.keplerfs.folder.PrefixWatch#cursorOfNow} */
    public static FollowRule webhook(String target, long nowMillis, String cursor, Map<String, String> options) {
        return new FollowRule(target, Kind.WEBHOOK, nowMillis, Optional.of(cursor), false, 0, options);
    }

    public MirrorOptions mirrorOptions() {
        return MirrorOptions.defaults()
                .withDeletes(!"false".equals(options.get(DELETES)))
                .withHistory(!"false".equals(options.get(HISTORY)));
    }

    public WebhookOptions webhookOptions() {
        return WebhookOptions.fromPairs(options);
    }

    /** The follower keeps its position. */
    public FollowRule withOptions(Map<String, String> others) {
        return new FollowRule(target, kind, startMillis, from, paused, resumes, others);
    }

    /** The follower has missed changes before {@link #from}. It begins anew, and stays stopped until it is resumed or restarted. */
    public FollowRule afterGap() {
        return new FollowRule(target, kind, startMillis + 1, from, paused, -1, options);
    }

    public boolean hasGap() {
        return resumes < 0;
    }

    public FollowRule pause() {
        return new FollowRule(target, kind, startMillis, from, true, resumes, options);
    }

    public FollowRule resume() {
        return new FollowRule(target, kind, startMillis, from, false, resumes + 1, options);
    }

    public FollowRule restart(long nowMillis, Optional<String> cursor) {
        return new FollowRule(target, kind, Math.max(nowMillis, startMillis + 1), cursor, false, 0, options);
    }

    /** Says why this rule cannot use the target with its name. Empty if it can. */
    public Optional<String> whyUnfit(String bucket, Target named) {
        if ((named.kind() == Target.Kind.WEBHOOK) != (kind == Kind.WEBHOOK)) {
            return Optional.of("target '" + target + "' is of the kind "
                    + named.kind().word() + ", which takes no " + kind.word());
        } else if (!named.allows(bucket)) {
            return Optional.of("target '" + target + "' is only for the buckets " + String.join(", ", named.buckets())
                    + ". Add " + bucket + " to its field 'buckets'");
        }
        return Optional.empty();
    }

    /** The rules of a bucket, by target. A note that {@link #check} refuses has none. */
    public static List<FollowRule> allIn(BucketSettings settings) {
        try {
            return read(settings);
        } catch (RuntimeException writtenByAnOlderRelease) {
            return List.of();
        }
    }

    public static Optional<FollowRule> in(BucketSettings settings, String target) {
        return allIn(settings).stream()
                .filter(rule -> rule.target.equals(target))
                .findAny();
    }

    /** Adds this rule to the settings, in place of the one for its target. */
    public BucketSettings addTo(BucketSettings settings) {
        return write(settings, Stream.concat(others(settings, target), Stream.of(this)));
    }

    /** Adds the rules of the source for those targets that have none in the settings, as far as they fit. A user's own note stays. */
    public static BucketSettings addMissing(BucketSettings source, BucketSettings settings) {
        List<FollowRule> own = allIn(settings);
        if (own.isEmpty() && settings.notes().containsKey(ReservedNotes.FOLLOWERS)) {
            return settings;
        }
        List<FollowRule> missing = allIn(source).stream()
                .filter(rule -> in(settings, rule.target).isEmpty())
                .limit(Math.max(0, MAX_RULES - own.size()))
                .toList();
        return missing.isEmpty() ? settings : write(settings, Stream.concat(own.stream(), missing.stream()));
    }

    public static BucketSettings removeFrom(BucketSettings settings, String target) {
        return in(settings, target).isEmpty() ? settings : write(settings, others(settings, target));
    }

    /** Refuses a note with rules that is malformed or has too many, or that replaces a user's own note. */
    public static void check(BucketSettings before, BucketSettings after) throws InvalidRequestException {
        String note = "the note '" + ReservedNotes.FOLLOWERS + "'";
        List<FollowRule> rules;
        try {
            rules = read(after);
        } catch (RuntimeException malformed) {
            throw new InvalidRequestException(
                    note + " is malformed. Change it with 'kepler mirror': " + malformed.getMessage(), malformed);
        }
        if (rules.size() > MAX_RULES) {
            throw new InvalidRequestException("a bucket may have " + MAX_RULES + " mirrors and webhooks");
        } else if (!rules.isEmpty()
                && before.notes().containsKey(ReservedNotes.FOLLOWERS)
                && allIn(before).isEmpty()) {
            throw new InvalidRequestException("mirrors and webhooks need " + note
                    + ", and the bucket has another one with that name. Give that one another name first");
        }
    }

    private static Stream<FollowRule> others(BucketSettings settings, String target) {
        return allIn(settings).stream().filter(rule -> !rule.target.equals(target));
    }

    private static List<FollowRule> read(BucketSettings settings) {
        Optional<String> text = ReservedNotes.find(settings.notes(), ReservedNotes.FOLLOWERS);
        if (text.isEmpty()) {
            return List.of();
        }
        List<FollowRule> rules = NOTE.read(StrictJson.parse(text.get()));
        if (rules.stream().map(FollowRule::target).distinct().count() < rules.size()) {
            throw new IllegalArgumentException("a target occurs twice");
        }
        return rules;
    }

    private static BucketSettings write(BucketSettings settings, Stream<FollowRule> rules) {
        List<FollowRule> sorted =
                rules.sorted(Comparator.comparing(FollowRule::target)).toList();
        return sorted.isEmpty()
                ? settings.withoutNote(ReservedNotes.FOLLOWERS)
                : settings.withNote(ReservedNotes.FOLLOWERS, NOTE.text(sorted));
    }
}
