package io.keplerfs.cli.admin;

import com.google.gson.Gson;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.cli.commands.BucketsCommand;
import io.keplerfs.cli.commands.ClusterCommand;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Table;
import io.keplerfs.text.Words;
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
public final class KeysCommand extends ClusterCommand {

    @Command(name = "list", description = "Shows the fingerprints of the secrets.")
    int list(@Parameters(hidden = true, arity = "0..1", defaultValue = "") String surplus) throws IOException {
        refuse(surplus);
        return connected(cluster -> show(keys(cluster).list()));
    }

    @Command(name = "new", description = "Makes a secret, which needs neither a node nor a key.")
    int create(@Parameters(hidden = true, arity = "0..1", defaultValue = "") String surplus) {
        refuse(surplus);
        String secret = Secrets.random(new SecureRandom());
        output().result(() -> secret, () -> BucketsCommand.named("secret", secret));
        return ExitCode.OK.code();
    }

    @Command(name = "add", description = "Accepts the secret in the first line of standard input.")
    int add(@Parameters(hidden = true, arity = "0..1", defaultValue = "") String surplus) throws IOException {
        refuse(surplus);
        return connected(cluster -> {
            keys(cluster).add(environment().readSecret());
            output().changes().add("added the secret");
            show(keys(cluster).list());
        });
    }

    @Command(name = "use", description = "Uses a secret that all nodes accept.")
    int use(@Parameters(paramLabel = "FINGERPRINT", description = "As 'kepler keys list' shows it.") String word)
            throws IOException {
        String fingerprint = fingerprint(word);
        return connected(cluster -> {
            keys(cluster).use(fingerprint);
            output().changes().add("put secret " + fingerprint + " to use");
            show(keys(cluster).list());
        });
    }

    @Command(name = "remove", description = "Rejects a secret from now on.")
    int remove(@Parameters(paramLabel = "FINGERPRINT", description = "As 'kepler keys list' shows it.") String word)
            throws IOException {
        String fingerprint = fingerprint(word);
        return connected(cluster -> {
            // The list comes before the removal, which may end the root key of this command.
            List<ClusterKeys.Key> known = new ArrayList<>(keys(cluster).list());
            keys(cluster).remove(fingerprint);
            known.removeIf(key -> key.fingerprint().equals(fingerprint));
            show(known);
        });
    }

    /** The error of picocli would repeat the argument. */
    private static void refuse(String surplus) {
        require(
                surplus.isBlank(),
                "this action takes no argument. A secret is not given on the command line, where other "
                        + "users see it. Keys of clients come from 'kepler access new NAME'");
    }

    private static String fingerprint(String word) {
        require(
                Words.keyword(word).matches("[0-9a-f]{8}"),
                "'" + word + "' is no fingerprint. Take the eight hexadecimal digits from 'kepler keys list'");
        return Words.keyword(word);
    }

    private static ClusterKeys keys(KeplerCluster cluster) {
        return NodeMaintenance.of(cluster).keys();
    }

    private void show(List<ClusterKeys.Key> known) {
        output().result(() -> text(known), () -> new Gson().toJsonTree(Map.of("keys", known)));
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
