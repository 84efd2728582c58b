package io.keplerfs.cli.admin;

import com.google.gson.Gson;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.cli.commands.BucketsCommand;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.commands.Conversions;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Table;
import io.keplerfs.values.Secrets;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Shows and changes the cluster secrets of one node: {@code kepler keys}. */
@Command(
        name = "keys",
        description =
                "Creates a cluster secret, or shows and rotates those of one running node. For keys of clients see 'access'.",
        footer = {
            "",
            "  (umask 077; kepler keys new > new-secret.txt)   make a secret, which needs no node",
            "",
            "To change the secret without downtime, run each step on every node before the next step:",
            "  kepler keys add < new-secret.txt   accept the secret in the first line of standard input",
            "  kepler keys use 3f2a81c0           use the new secret",
            "  kepler keys remove 91d04be7        reject the old secret. Call with the new one from here on",
            "  kepler keys list                   show fingerprints (secrets are never shown)"
        })
public final class KeysCommand extends ClientCommand {

    @Parameters(
            index = "0",
            paramLabel = "list|new|add|use|remove",
            defaultValue = "list",
            converter = Conversions.Keyword.class,
            description = "Default: list.")
    private String action = "list";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "FINGERPRINT",
            converter = Conversions.Keyword.class,
            description = "Fingerprint of the secret to use or remove.")
    private String fingerprint = "";

    public KeysCommand(CommandEnvironment environment) {
        super(environment);
    }

    /** Making a secret needs neither a node nor a key. */
    @Override
    public Integer call() throws IOException {
        if (!action.equals("new")) {
            return super.call();
        }
        check();
        String secret = Secrets.random(new SecureRandom());
        output().result(() -> secret, () -> BucketsCommand.named("secret", secret));
        return ExitCode.OK.code();
    }

    @Override
    public void check() {
        if (!List.of("list", "new", "add", "use", "remove").contains(action)) {
            throw new IllegalArgumentException("the action must be list, new, add, use or remove");
        }
        boolean named = action.equals("use") || action.equals("remove");
        if (named ? !fingerprint.matches("[0-9a-f]{8}") : !fingerprint.isEmpty()) {
            throw new IllegalArgumentException(
                    named
                            ? "'" + fingerprint
                                    + "' is no fingerprint. Take the eight hexadecimal digits from 'kepler keys list'"
                            : "'kepler keys " + action
                                    + "' takes no argument. A secret is not given on the command line, where other "
                                    + "users see it. Keys of clients come from 'kepler access new NAME'");
        }
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ClusterKeys keys = NodeMaintenance.of(cluster).keys();
        if (action.equals("add")) {
            keys.add(environment().readSecret());
            output.changes().add("added the secret");
        } else if (action.equals("use")) {
            keys.use(fingerprint);
            output.changes().add("put secret " + fingerprint + " to use");
        }
        // The list comes before a removal, which may end the root key of this command.
        List<ClusterKeys.Key> known = new ArrayList<>(keys.list());
        if (action.equals("remove")) {
            keys.remove(fingerprint);
            known.removeIf(key -> key.fingerprint().equals(fingerprint));
        }
        output.result(() -> text(known), () -> new Gson().toJsonTree(Map.of("keys", known)));
        return ExitCode.OK;
    }

    private static String text(List<ClusterKeys.Key> keys) {
        Table table = new Table("FINGERPRINT", "", "FROM");
        keys.forEach(key -> table.row(
                key.fingerprint(),
                key.primary() ? "used" : "accepted",
                key.configured() ? "CLUSTER_SECRET" : "added at run time"));
        return keys.isEmpty() ? "no cluster secret: files are open, and nothing is encrypted" : table.toString();
    }
}
