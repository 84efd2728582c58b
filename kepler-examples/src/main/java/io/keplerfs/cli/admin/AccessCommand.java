package io.keplerfs.cli.admin;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.User;
import io.keplerfs.cli.commands.BucketsCommand;
import io.keplerfs.cli.commands.ClusterCommand;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Table;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
            "  kepler access new app2 --buckets '*' --user-id ID        a second key for the user of key ID",
            "  kepler access remove ID",
            "  kepler access import ID --read photos < secret.txt       keep an id and a secret that clients have"
        })
public final class AccessCommand extends ClusterCommand {
    private static final Gson GSON = new Gson();

    @Command(name = "list", description = "Shows all keys, without their secrets.")
    int list() throws IOException {
        return withKeys(keys -> show(keys.list(), output()));
    }

    @Command(name = "new", description = "Prints a new key, which is shown only once.")
    int newKey(
            @Parameters(paramLabel = "NAME", description = "The name of the key.") String name,
            @Mixin AccessKeyFlags flags)
            throws IOException {
        AccessKeyOptions options = flags.options("", Optional.of(name), Optional.empty());
        return withKeys(keys -> create(keys, options, output()));
    }

    @Command(name = "import", description = "Adds an existing key, whose secret is on standard input.")
    int importKey(
            @Parameters(paramLabel = "ID", description = "The id of the key.") String id,
            @Option(names = "--name", paramLabel = "NAME", description = "The name of the key.") Optional<String> name,
            @Mixin AccessKeyFlags flags)
            throws IOException {
        AccessKeyOptions options = flags.options(id, name, Optional.empty());
        return withKeys(keys -> show(List.of(keys.importKey(id, environment().readSecret(), options)), output()));
    }

    @Command(name = "change", description = "Changes the given settings of a key, and keeps the others.")
    int change(
            @Parameters(paramLabel = "ID", description = "The id of the key.") String id,
            @Option(names = "--name", paramLabel = "NAME", description = "The name of the key.") Optional<String> name,
            @Mixin AccessKeyFlags flags)
            throws IOException {
        require(!flags.options(id, name, Optional.empty()).equals(AccessKeyOptions.unchanged()), "say what to change");
        return withKeys(keys ->
                show(List.of(keys.change(id, flags.options(id, name, Optional.of(keys.get(id))))), output()));
    }

    @Command(name = "remove", description = "Removes a key. 'change' revokes single permissions.")
    int remove(@Parameters(paramLabel = "ID", description = "The id of the key.") String id) throws IOException {
        return withKeys(keys -> {
            keys.remove(id);
            output().result(
                            () -> "removed " + id + ". Each node that reaches the others refuses it within 5 s",
                            () -> BucketsCommand.named("removed", id));
        });
    }

    private interface KeysCall {
        void run(AccessKeys keys) throws IOException;
    }

    private int withKeys(KeysCall call) throws IOException {
        return connected(cluster -> {
            boolean open =
                    namesOneNode() && NodeMaintenance.of(cluster).keys().list().isEmpty();
            call.run(ClusterAdmin.of(cluster).accessKeys());
            if (open) {
                output().note(
                                "This cluster has no secret, so every caller of the HTTP API may read and write without a key.");
            }
        });
    }

    /** Nobody can ask for the secret later, so a key whose secret is lost is of no use. */
    private static void create(AccessKeys keys, AccessKeyOptions options, Output output) throws IOException {
        AccessKeys.Created created = keys.create(options);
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
                            + (!right.isForBuckets()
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
            rights.add(right.word(), GSON.toJsonTree(right.isForBuckets() ? patterns : !patterns.isEmpty()));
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
