package io.keplerfs.cli.admin;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.cli.commands.BucketsCommand;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.commands.Conversions;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Table;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Makes, shows, changes and removes access keys: {@code kepler access}. */
@Command(
        name = "access",
        description = "Creates, lists, changes or removes the access keys of clients.",
        footer = {
            "",
            "BUCKETS are names, or the start of names and a star, separated by commas. 'change' replaces the buckets of",
            "each permission that you name, and keeps the others.",
            "",
            "Examples:",
            "  kepler access new app --read 'logs-*' --write uploads   print a new key, which is shown only once",
            "  kepler access list",
            "  kepler access change ID --read '*' --write ''            read everywhere, write nowhere",
            "  kepler access new app2 --user-id ID                      a second key for the user of key ID",
            "  kepler access remove ID",
            "  kepler access import ID --read photos < secret.txt       keep an id and a secret that clients have"
        })
public final class AccessCommand extends ClientCommand {
    private static final Gson GSON = new Gson();
    private static final List<String> ACTIONS = List.of("list", "new", "change", "remove", "import");

    @Parameters(
            index = "0",
            paramLabel = "list|new|change|remove|import",
            defaultValue = "list",
            converter = Conversions.Keyword.class,
            description = "Default: list.")
    private String action = "list";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "NAME|ID",
            description = "The name of a new key, else the id.")
    private String subject = "";

    @Option(names = "--read", paramLabel = "BUCKETS", description = "The key may read and list files there.")
    private List<String> read = new ArrayList<>();

    @Option(names = "--write", paramLabel = "BUCKETS", description = "The key may write and delete files there.")
    private List<String> write = new ArrayList<>();

    @Option(
            names = {"--buckets", "--create"},
            paramLabel = "BUCKETS",
            description = "The key may create and delete these buckets.")
    private List<String> buckets = new ArrayList<>();

    @Option(
            names = "--operate",
            negatable = true,
            description = "The key may change keys, secrets, members and repair, and so give itself any permission.")
    private @Nullable Boolean operate;

    @Option(
            names = "--expires",
            paramLabel = "WHEN",
            description = "A time from now such as 90d, a date such as 2030-01-31T12:00:00Z, or never.")
    private Optional<String> expires = Optional.empty();

    @Option(names = "--name", paramLabel = "NAME", description = "The name, for change and import.")
    private Optional<String> name = Optional.empty();

    @Option(
            names = "--user-id",
            paramLabel = "ID",
            description =
                    "The user as which the key acts over S3, with all that the user owns. Default: the id of the key.")
    private Optional<String> userId = Optional.empty();

    @Option(names = "--display-name", paramLabel = "NAME", description = "The name that S3 shows for the user.")
    private Optional<String> displayName = Optional.empty();

    @Option(names = "--email", paramLabel = "ADDRESS", description = "The address by which ACLs may name the user.")
    private Optional<String> email = Optional.empty();

    @Option(names = "--disable", description = "Refuse the key until it is enabled again.")
    private boolean disable;

    @Option(names = "--enable", description = "Accept a disabled key again.")
    private boolean enable;

    public AccessCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public void check() {
        require(
                !action.equals("new") || userId.isPresent() || !namesUser(),
                "needs --user-id beside --display-name or --email");
        boolean hasOptions = !options(Optional.empty()).equals(AccessKeyOptions.unchanged());
        require(ACTIONS.contains(action), "is no action. Allowed are " + String.join(", ", ACTIONS));
        require(
                expires.map(AccessCommand::end).orElse(AccessKeyOptions.NEVER).isAfter(Instant.now()),
                "needs a time in the future for --expires");
        require(!(enable && disable), "takes --enable or --disable, not both");
        switch (action) {
            case "list" -> require(subject.isEmpty() && !hasOptions, "takes no key and no rights");
            case "new" ->
                require(!subject.isEmpty() && name.isEmpty(), "needs one name, as in 'kepler access new app'");
            case "change" -> require(!subject.isEmpty() && hasOptions, "needs the id of a key, and what to change");
            case "remove" ->
                require(
                        !subject.isEmpty() && !hasOptions,
                        "needs the id of a key and nothing else. 'change' takes single rights away");
            default -> require(!subject.isEmpty(), "needs the id of the key");
        }
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException("'" + action + "' " + otherwise);
        }
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        AccessKeys keys = ClusterAdmin.of(cluster).accessKeys();
        boolean open =
                namesOneNode() && NodeMaintenance.of(cluster).keys().list().isEmpty();
        switch (action) {
            case "new" -> create(keys, output);
            case "import" ->
                show(List.of(keys.importKey(subject, environment().readSecret(), options(Optional.empty()))), output);
            case "change" -> show(List.of(keys.change(subject, options(Optional.of(keys.get(subject))))), output);
            case "remove" -> {
                keys.remove(subject);
                output.result(
                        () -> "removed " + subject + ". All nodes refuse it within 5 s",
                        () -> BucketsCommand.named("removed", subject));
            }
            default -> show(keys.list(), output);
        }
        if (open) {
            output.note(
                    "This cluster has no secret, so every caller of the HTTP API may read and write without a key.");
        }
        return ExitCode.OK;
    }

    /** Nobody can ask for the secret later, so a key whose secret is lost is of no use. */
    private void create(AccessKeys keys, Output output) throws IOException {
        AccessKeys.Created created = keys.create(options(Optional.empty()));
        showSecret(created, output);
        if (!output.hasLostResults()) {
            return;
        }
        String id = created.key().id();
        String lost = "standard output cannot be written, so nobody has seen the secret of key " + id;
        try {
            keys.remove(id);
        } catch (IOException stays) {
            throw new IOException(
                    lost + ". Remove the key with 'kepler access remove " + id + "', which has failed here: "
                            + stays.getMessage(),
                    stays);
        }
        throw new IOException(lost + ". The key is removed again");
    }

    private AccessKeyOptions options(Optional<AccessKey> before) {
        return new AccessKeyOptions(
                action.equals("new") && !subject.isEmpty() ? Optional.of(subject) : name,
                rights(before.map(AccessKey::rights).orElse(Rights.NONE)),
                expires.map(AccessCommand::end),
                disable || enable ? Optional.of(disable) : Optional.empty(),
                namesUser() ? Optional.of(user(before)) : Optional.empty());
    }

    private boolean namesUser() {
        return userId.isPresent() || displayName.isPresent() || email.isPresent();
    }

    /** A key that keeps its user also keeps the parts that the command does not name. */
    private User user(Optional<AccessKey> before) {
        User base = before.map(AccessKey::user)
                .filter(user -> userId.map(user.id()::equals).orElse(true))
                .orElseGet(() -> User.of(userId.orElse(subject)));
        return new User(
                base.id(),
                displayName.orElse(base.displayName()),
                email.or(base::email).filter(address -> !address.isEmpty()));
    }

    /** Empty if the command names no right. */
    private Optional<Rights> rights(Rights before) {
        List<String> operated = operate == null ? List.of() : List.of(operate ? Rights.EVERY_BUCKET : "");
        Map<Right, List<String>> named =
                Map.of(Right.READ, read, Right.WRITE, write, Right.BUCKETS, buckets, Right.OPERATE, operated);
        List<Rights.Grant> grants = new ArrayList<>();
        named.forEach((right, values) -> (values.isEmpty() ? before.patterns(right) : values)
                .stream()
                        .flatMap(value -> Words.list(value).stream())
                        .map(BucketAndKey::bucketOnly)
                        .forEach(pattern -> grants.add(new Rights.Grant(right, pattern))));
        return named.values().stream().allMatch(List::isEmpty) ? Optional.empty() : Optional.of(new Rights(grants));
    }

    private static Instant end(String when) {
        return Words.keyword(when).equals("never")
                ? AccessKeyOptions.NEVER
                : Words.named(
                        "--expires is '" + when + "'. Write it as 12h, 90d, 2030-01-31T12:00:00Z or never",
                        () -> TimeText.instant(when, Instant.now()));
    }

    /** Only the key goes to standard output, so that a script can keep it. */
    private static void showSecret(AccessKeys.Created created, Output output) {
        String token = created.credentials().bearerToken();
        JsonObject json = json(created.key());
        json.addProperty("secret", created.secret());
        json.addProperty("token", token);
        table(List.of(created.key())).lines().forEach(output::note);
        output.note("S3 clients take the ID as access key, and the part after the last underscore as secret key.");
        output.note("The key is shown only now. Clients take it as KEPLER_KEY, or as 'Authorization: Bearer':");
        output.result(() -> token, () -> json);
    }

    private static void show(List<AccessKey> keys, Output output) {
        if (output.json()) {
            keys.forEach(key -> output.result(key::id, () -> json(key)));
        } else {
            output.line(keys.isEmpty() ? "no access keys. 'kepler access new NAME' makes one" : table(keys));
        }
    }

    private static String table(List<AccessKey> keys) {
        Table table = new Table("ID", "NAME", "USER", "STATE", "EXPIRES", "RIGHTS");
        for (AccessKey key : keys) {
            String state = key.disabled() ? "disabled" : key.isValidAt(Instant.now()) ? "valid" : "expired";
            String rights = Stream.of(Right.values())
                    .filter(right -> !key.rights().patterns(right).isEmpty())
                    .map(right -> right.word()
                            + (right == Right.OPERATE
                                    ? ""
                                    : "=" + String.join(",", key.rights().patterns(right))))
                    .collect(Collectors.joining(" "));
            table.row(
                    key.id(),
                    key.name(),
                    key.user().id(),
                    state,
                    key.expiresAt().map(Instant::toString).orElse("never"),
                    rights.isEmpty() ? "none" : rights);
        }
        return table.toString();
    }

    private static JsonObject json(AccessKey key) {
        JsonObject rights = new JsonObject();
        for (Right right : Right.values()) {
            List<String> patterns = key.rights().patterns(right);
            rights.add(right.word(), GSON.toJsonTree(right == Right.OPERATE ? !patterns.isEmpty() : patterns));
        }
        JsonObject json = BucketsCommand.named("id", key.id());
        json.addProperty("name", key.name());
        json.add("rights", rights);
        json.addProperty("createdAt", key.createdAt().toString());
        key.expiresAt().ifPresent(end -> json.addProperty("expiresAt", end.toString()));
        json.addProperty("disabled", key.disabled());
        json.add("user", json(key.user()));
        return json;
    }

    private static JsonObject json(User user) {
        JsonObject json = BucketsCommand.named("id", user.id());
        json.addProperty("displayName", user.displayName());
        user.email().ifPresent(address -> json.addProperty("email", address));
        return json;
    }
}
