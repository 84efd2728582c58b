package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.commands.Conversions;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Adds, shows, pauses and removes webhooks: {@code kepler webhook}. */
@Command(
        name = "webhook",
        description = "Posts an S3 event to a receiver for each put and delete in a bucket, signed and at least once.",
        footer = {
            "",
            "TARGET is a name from the TARGETS_FILE of the nodes, of the kind webhook.",
            "",
            "  kepler webhook add photos thumbnails --events put --prefix in/ --suffix .jpg --suffix .png",
            "  kepler webhook list [BUCKET [TARGET]]              with --failed, the keys whose events were refused",
            "  kepler webhook pause photos thumbnails",
            "  kepler webhook resume photos thumbnails            continue, and retry the failed keys",
            "  kepler webhook resume photos thumbnails --from now  after its cursor has expired",
            "  kepler webhook remove photos thumbnails"
        })
public final class WebhookCommand extends ClientCommand {
    private static final List<String> ACTIONS = List.of("list", "add", "pause", "resume", "remove");

    @Parameters(
            index = "0",
            paramLabel = "list|add|pause|resume|remove",
            defaultValue = "list",
            converter = Conversions.Keyword.class,
            description = "Default: list.")
    private String action = "list";

    @Parameters(index = "1", arity = "0..1", paramLabel = "BUCKET", description = "The bucket that changes.")
    private String bucket = "";

    @Parameters(index = "2", arity = "0..1", paramLabel = "TARGET", description = "The name of the target.")
    private String target = "";

    @Option(
            names = "--events",
            paramLabel = "EVENT[,EVENT...]",
            description = "For add: put, delete, or names such as s3:ObjectRemoved:Delete. Default: put,delete.")
    private List<String> events = new ArrayList<>();

    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            description = "For add: only keys that begin with this. May be repeated.")
    private List<String> prefixes = new ArrayList<>();

    @Option(
            names = "--suffix",
            paramLabel = "TEXT",
            description = "For add: only keys that end with this. May be repeated.")
    private List<String> suffixes = new ArrayList<>();

    @Option(
            names = "--filter",
            paramLabel = "NAME=VALUE[,...]",
            description =
                    "For add: a filter with its own events=, prefix=, suffix= and id=. May be repeated. Add replaces all earlier filters of the webhook, and names them.")
    private List<String> filterTexts = new ArrayList<>();

    @Option(names = "--failed", description = "For list: show the keys whose events were refused, and why.")
    private boolean failed;

    @Option(
            names = "--from",
            paramLabel = "all|now",
            description = "For resume: forget the position. Begin with an event of each file, or with the next change.")
    private Optional<String> from = Optional.empty();

    private final List<EventFilter> filters = new ArrayList<>();

    public WebhookCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public void check() {
        require(ACTIONS.contains(action), "is no action. Allowed are " + String.join(", ", ACTIONS));
        require(
                action.equals("list") || !target.isEmpty(),
                "needs a bucket and a target, as in 'kepler webhook " + action + " photos thumbnails'");
        require(
                action.equals("add")
                        || (events.isEmpty()
                                && filterTexts.isEmpty()
                                && String.join("", prefixes).isEmpty()
                                && String.join("", suffixes).isEmpty()),
                "takes no --events, --prefix, --suffix or --filter");
        require(action.equals("list") || !failed, "takes no --failed");
        require(action.equals("resume") || from.isEmpty(), "takes no --from");
        require(from.isEmpty() || start().isPresent(), "needs all or now for --from");
        bucket = bucket.isEmpty() ? bucket : BucketAndKey.bucketOnly(bucket);
        if (filterTexts.isEmpty() || !events.isEmpty() || !prefixes.isEmpty() || !suffixes.isEmpty()) {
            require(filterTexts.isEmpty(), "takes --filter, or --events, --prefix and --suffix, but not both kinds");
            addCombinations();
        }
        filterTexts.forEach(text -> filters.add(Words.named("--filter", () -> parseFilter(text))));
    }

    /** Each prefix with each suffix. */
    private void addCombinations() {
        EventFilter any = events.isEmpty()
                ? EventFilter.ALL
                : EventFilter.ALL.withEvents(Words.list(events).toArray(String[]::new));
        for (String prefix : prefixes.isEmpty() ? List.of("") : prefixes) {
            for (String suffix : suffixes.isEmpty() ? List.of("") : suffixes) {
                filters.add(any.withPrefix(prefix).withSuffix(suffix));
            }
        }
    }

    /** A comma ends a value only before another name, so that {@code events=put,delete} is one field. */
    private static EventFilter parseFilter(String text) {
        EventFilter filter = EventFilter.ALL;
        Set<String> seen = new HashSet<>();
        for (String field : text.split("[,;\\s]\\s*(?=\\w+=)", -1)) {
            String[] pair = field.split("=", 2);
            String name = Words.keyword(pair[0]);
            if (pair.length < 2 || pair[1].isEmpty() || !seen.add(name)) {
                throw new IllegalArgumentException(
                        "each field comes once and needs a value, as in events=put,prefix=in/,suffix=.jpg");
            }
            filter = switch (name) {
                case "events" -> filter.withEvents(Words.list(pair[1]).toArray(String[]::new));
                case "prefix" -> filter.withPrefix(pair[1]);
                case "suffix" -> filter.withSuffix(pair[1]);
                case "id" -> filter.withId(pair[1]);
                default ->
                    throw new IllegalArgumentException(
                            "'" + name + "' is no field. Allowed are events, prefix, suffix and id");
            };
        }
        return filter;
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException("'" + action + "' " + otherwise);
        }
    }

    private Optional<Mirrors.Start> start() {
        return from.flatMap(word -> Words.constant(Mirrors.Start.class, word));
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
        if (action.equals("list")) {
            list(mirrors, output);
        } else if (action.equals("add")) {
            show(mirrors.addWebhook(bucket, target, filters), output);
        } else if (named(mirrors).isEmpty()) {
            // The calls below would also change a mirror.
            throw new NotFoundException("bucket " + bucket + " has no webhook to target '" + target + "'");
        } else if (action.equals("remove")) {
            JsonObject json = MirrorCommand.names(bucket, target);
            json.addProperty("removed", mirrors.remove(bucket, target));
            output.result(() -> "bucket " + bucket + " sends no more events to " + target, () -> json);
        } else if (action.equals("pause")) {
            show(mirrors.pause(bucket, target), output);
        } else if (start().isPresent()) {
            show(mirrors.restart(bucket, target, start().orElseThrow()), output);
        } else {
            show(mirrors.resume(bucket, target), output);
        }
        return ExitCode.OK;
    }

    private void list(Mirrors mirrors, Output output) throws IOException {
        List<FollowerStatus> webhooks = named(mirrors);
        if (failed) {
            MirrorCommand.listFailedKeys(mirrors, webhooks, output);
        } else {
            output.result(() -> webhooks.isEmpty() ? "no webhooks" : text(webhooks), () -> MirrorText.json(webhooks));
        }
    }

    private List<FollowerStatus> named(Mirrors mirrors) throws IOException {
        return mirrors.list().stream()
                .filter(one -> one.kind() == FollowerStatus.Kind.WEBHOOK)
                .filter(one -> bucket.isEmpty() || one.bucket().equals(bucket))
                .filter(one -> target.isEmpty() || one.target().equals(target))
                .toList();
    }

    private static void show(FollowerStatus webhook, Output output) {
        output.result(() -> text(List.of(webhook)), () -> MirrorText.json(webhook));
    }

    private static String text(List<FollowerStatus> webhooks) {
        StringBuilder text = new StringBuilder(MirrorText.table(webhooks));
        for (FollowerStatus one : webhooks) {
            one.filters().forEach(filter -> text.append('\n').append(line(one.target() + " gets ", one, filter)));
            one.replacedFilters()
                    .forEach(filter -> text.append('\n').append(line("replaced the filter for ", one, filter)));
        }
        return text.toString();
    }

    private static String line(String start, FollowerStatus webhook, EventFilter filter) {
        return Visible.name(start + String.join(", ", filter.events()) + " of " + webhook.bucket() + "/"
                + filter.prefix() + "*" + filter.suffix());
    }
}
