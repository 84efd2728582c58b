package io.keplerfs.json;

import static io.keplerfs.base.wire.Codec.BOOLEAN;
import static io.keplerfs.base.wire.Codec.DOUBLE;
import static io.keplerfs.base.wire.Codec.INT;
import static io.keplerfs.base.wire.Codec.LONG;
import static io.keplerfs.base.wire.Codec.TEXT;
import static io.keplerfs.base.wire.Codec.object;
import static io.keplerfs.base.wire.Codec.word;

import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.FailedKey;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.base.wire.Codec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The JSON of mirrors and webhooks. */
public final class MirrorJson {
    private static final Codec<Duration> SECONDS =
            DOUBLE.map(time -> time.toMillis() / 1e3, seconds -> Duration.ofMillis(Math.round(seconds * 1e3)));

    public static final Codec<MirrorOptions> OPTIONS = object(json -> MirrorOptions.defaults()
            .withDeletes(json.fieldOr(true, "deletes", MirrorOptions::deletes, BOOLEAN))
            .withHistory(json.fieldOr(true, "history", MirrorOptions::history, BOOLEAN)));

    /** The backup of a configuration stores this too. */
    public static final Codec<Mirrors.Rule> RULE = object(json -> new Mirrors.Rule(
            json.field("kind", Mirrors.Rule::kind, Codec.word(FollowerStatus.Kind.class)),
            json.field("paused", Mirrors.Rule::paused, BOOLEAN),
            json.field("options", Mirrors.Rule::options, Codec.SORTED_PAIRS)));

    private static final Codec<EventFilter> FILTER = object(json -> new EventFilter(
            json.fieldUnless("", "id", EventFilter::id, TEXT),
            json.fieldOr(EventFilter.ALL.events(), "events", EventFilter::events, TEXT.list()),
            json.fieldUnless("", "prefix", EventFilter::prefix, TEXT),
            json.fieldUnless("", "suffix", EventFilter::suffix, TEXT)));

    public static final Codec<List<EventFilter>> FILTERS = FILTER.listIn("filters");

    public static final Codec<FollowerStatus> FOLLOWER = object(json -> {
        FollowerStatus status = new FollowerStatus(
                json.field("bucket", FollowerStatus::bucket, TEXT),
                json.field("target", FollowerStatus::target, TEXT),
                json.field("kind", FollowerStatus::kind, word(FollowerStatus.Kind.class)),
                json.field("state", FollowerStatus::state, word(FollowerStatus.State.class)),
                json.optional("lagSeconds", FollowerStatus::lag, SECONDS),
                json.field("failedKeys", FollowerStatus::failedKeys, INT),
                json.field("changes", FollowerStatus::changes, LONG),
                json.field("bytes", FollowerStatus::bytes, LONG),
                json.field("node", FollowerStatus::node, TEXT),
                json.fieldUnless("", "problem", FollowerStatus::problem, TEXT),
                json.optional("options", FollowerStatus::options, OPTIONS),
                json.fieldUnless(List.of(), "filters", FollowerStatus::filters, FILTER.list()),
                List.of());
        List<EventFilter> replaced =
                json.fieldUnless(List.of(), "replacedFilters", FollowerStatus::replacedFilters, FILTER.list());
        json.derived("warning", FollowerStatus::warning, TEXT);
        return status.withReplacedFilters(replaced);
    });

    public static final Codec<List<FollowerStatus>> FOLLOWERS = FOLLOWER.listIn("followers");

    private static final Codec<FailedKey> FAILED_KEY = object(json ->
            new FailedKey(json.field("key", FailedKey::key, TEXT), json.field("reason", FailedKey::reason, TEXT)));

    public static final Codec<List<FailedKey>> FAILED_KEYS = FAILED_KEY.listIn("failed");

    public static final Codec<Boolean> REMOVED = object(json -> json.field("removed", Function.identity(), BOOLEAN));

    public static final Codec<Optional<String>> KEY_WARNING =
            object(json -> json.optional("warning", Function.identity(), TEXT));

    private MirrorJson() {}
}
