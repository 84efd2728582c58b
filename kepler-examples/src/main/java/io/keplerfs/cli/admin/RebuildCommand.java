package io.keplerfs.cli.admin;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.Salvage;
import io.keplerfs.admin.Salvage.Outcome;
import io.keplerfs.cli.commands.Subcommand;
import io.keplerfs.cli.commands.Wildcards;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.ExpiryWarning;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restores files after metadata was lost, from the data directories of stopped nodes: {@code kepler rebuild}. */
@Command(
        name = "rebuild",
        description = "Restores files from the data directories of stopped nodes after metadata (meta.db) was lost.",
        footer = {
            "",
            "One node lost its meta.db, and the others run:",
            "  kepler rebuild --from-peers data/node-c   then start the node",
            "All nodes lost it. Give every data directory, and backups of metadata if you have them:",
            "  kepler rebuild --list data/node-a data/node-b data/node-c",
            "  kepler rebuild --into http://127.0.0.1:3001 data/node-a data/node-b data/node-c",
            "From the backups of the metadata of all nodes, and copies of their chunks that were made afterwards:",
            "  kepler rebuild --into http://127.0.0.1:3001 backup/*",
            "A restore drill, while the real cluster runs:",
            "  kepler rebuild --drill data/drill copy/*   then start a node 'drill' in data/drill",
            "Files that a node has set aside, for example when it returned after a forced view:",
            "  kepler rebuild --set-aside --into http://127.0.0.1:3001 data/node-c",
            "  kepler rebuild --discard-set-aside data/node-c   if you do not need them",
            "Exit code 7 means that some files are incomplete, lost or in an older version. Their names are printed.",
            "Exit code 4 means that the cluster has kept its own version of some files. The others are restored."
        })
public final class RebuildCommand extends Subcommand implements Callable<Integer> {
    /** The action. Exactly one is required. */
    static final class Action {
        @Option(
                names = "--from-peers",
                description = "Turn the directory into that of a new member, which keeps its chunks and gets the rest "
                        + "from the running nodes.")
        private boolean fromPeers;

        @Option(names = "--list", description = "Verify every file, and change nothing.")
        private boolean list;

        @Option(
                names = "--into",
                paramLabel = "URL[,URL...]",
                description =
                        "Restore every file into this running cluster, which should be new. A second run is safe.")
        private String into = "";

        @Option(
                names = "--drill",
                paramLabel = "DIR",
                description = "Restore every file into this new data directory. Its node has the NODE_ID drill, is a "
                        + "cluster of its own, and calls no other node.")
        private @Nullable Path drill;

        @Option(
                names = "--discard-set-aside",
                description = "Permanently delete the old files that the node of this directory set aside when it"
                        + " rejoined the cluster. Those that the cluster lacks are lost.")
        private boolean discardsSetAside;
    }

    @ArgGroup(multiplicity = "1")
    private Action action = new Action();

    @Option(
            names = "--apply-settings",
            description =
                    "With --into: give a bucket that exists the salvaged settings, and its files their public grants.")
    private boolean applySettings;

    @Option(
            names = "--set-aside",
            description = "With --list, --into or --drill: read only the files that the nodes have set aside.")
    private boolean setAside;

    @Parameters(
            preprocessor = Wildcards.class,
            arity = "1..*",
            paramLabel = "SOURCE",
            description = "Data directories, backups of metadata, and copies of chunks/.")
    private List<Path> sources = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        Output output = output();
        require(!applySettings || !action.into.isEmpty(), "--apply-settings is only for --into");
        require(
                !setAside || !(action.fromPeers || action.discardsSetAside),
                "--set-aside is only for --list, --into and --drill");
        if (action.fromPeers) {
            return fromPeers(output).code();
        }
        if (action.discardsSetAside) {
            return discardSetAside(output).code();
        }
        try (Salvage salvage = setAside ? Salvage.openSetAside(sources) : Salvage.open(sources)) {
            Salvage.Summary found = salvage.summary();
            describe(found, output);
            Results results = new Results(output);
            if (action.list) {
                salvage.verify(results::add);
            } else if (action.drill != null) {
                salvage.restoreAsDrill(action.drill, results::add);
            } else {
                try (KeplerCluster cluster = environment().connector().connect(action.into)) {
                    Consumer<Salvage.Result> listener = result -> {
                        if (result.outcome() == Outcome.RESTORED) {
                            output.changes()
                                    .add("restored " + result.file().bucket() + "/"
                                            + result.file().key());
                        }
                        results.add(result);
                    };
                    if (applySettings) {
                        salvage.restoreWithSettingsInto(cluster, listener);
                    } else {
                        salvage.restoreInto(cluster, listener);
                    }
                    for (String bucket : results.filledBuckets) {
                        ExpiryWarning.print(cluster, bucket, "restored", output);
                    }
                }
            }
            Salvage.Summary after = salvage.summary();
            after.unreadable().stream()
                    .filter(name -> !found.unreadable().contains(name))
                    .forEach(name -> output.note("not readable: " + name));
            output.result(() -> results.text(action.list, after), () -> results.json(after));
            advise(results, after, output);
            return results.exitCode(after).code();
        }
    }

    /** Says what is at risk, and what to do next. */
    private void advise(Results results, Salvage.Summary found, Output output) {
        if (results.exitCode(found) == ExitCode.CORRUPT) {
            output.note("What is listed above as INCOMPLETE or not readable " + (action.list ? "cannot be" : "was not")
                    + " restored, so a file may be missing or have an older version. Keep the sources."
                    + " If you have other data directories or backups, add them and run this command again.");
        }
        if (results.count(Outcome.OTHER_VERSION_PRESENT) > 0) {
            output.note("The cluster already has another version of each file that is listed as OTHER_VERSION_PRESENT,"
                    + " and keeps it. Only the sources have the old version, so keep them."
                    + " To read it, run this command with --drill DIR in place of --into.");
        }
        if (action.list) {
            output.note(
                    "Nothing was changed. To restore the files, run this command with --into URL in place of --list.");
        } else if (action.drill != null) {
            output.note("To look at the restored files, start the drill with: kepler node --node-id drill --data-dir "
                    + action.drill);
        } else if (results.exitCode(found) == ExitCode.OK) {
            output.note(
                    "The cluster now has the files of the sources. Keep the sources until 'kepler status' shows no"
                            + " problem."
                            + (setAside
                                    ? ""
                                    : " A rebuild does not restore access keys, mirrors and webhooks, so a new cluster needs them again. 'kepler config apply' restores them."));
        }
    }

    private ExitCode discardSetAside(Output output) throws IOException {
        require(sources.size() == 1, "--discard-set-aside takes one directory, of a stopped node");
        long records = Salvage.discardSetAside(sources.get(0));
        JsonObject json = new JsonObject();
        json.addProperty("discarded", records);
        output.result(() -> "discarded " + records + " records that " + sources.get(0) + " had set aside", () -> json);
        return ExitCode.OK;
    }

    private ExitCode fromPeers(Output output) throws IOException {
        require(sources.size() == 1, "--from-peers takes one directory. The other nodes must be running");
        Salvage.Renewed renewed = Salvage.renew(sources.get(0), part -> {
            if (part % 64 == 0) {
                output.note("read " + part * 100 / 256 + " % of the chunks");
            }
        });
        output.result(
                () -> sources.get(0) + " is now the directory of a new member, " + renewed.newId() + ", and keeps "
                        + renewed.chunks()
                        + " chunks (" + Amounts.bytes(renewed.chunkBytes()) + ").\nStart it as '" + renewed.label()
                        + "' with its SEEDS. It then takes the place of its old member, " + renewed.oldId()
                        + ".\nOnly with REPLACE_SAME_LABEL=false, also run: kepler evict " + renewed.oldId()
                        + "\nThe old metadata is in " + renewed.aside()
                        + ". It has the content of small files, so delete it when the cluster is redundant again.",
                () -> json(renewed));
        return ExitCode.OK;
    }

    private static JsonObject json(Salvage.Renewed renewed) {
        JsonObject json = new JsonObject();
        json.addProperty("from", renewed.oldId().toString());
        json.addProperty("to", renewed.newId().toString());
        json.addProperty("label", renewed.label());
        json.addProperty("aside", renewed.aside().toString());
        json.addProperty("chunks", renewed.chunks());
        json.addProperty("chunkBytes", renewed.chunkBytes());
        return json;
    }

    private static void describe(Salvage.Summary found, Output output) {
        for (Salvage.Source source : found.sources()) {
            output.note("Read " + source.registers() + " records from " + source.path() + ".");
            source.notes().forEach(note -> output.note("  " + note));
        }
        output.note(
                "The sources have " + Amounts.of(found.files(), "file", "files") + " (" + Amounts.bytes(found.bytes())
                        + ") in " + Amounts.of(found.buckets().size(), "bucket", "buckets") + "."
                        + (found.deleted() == 0
                                ? ""
                                : " Deleted files stay deleted, and the sources know of " + found.deleted() + "."));
        if (found.conflicts() + found.overtaken() > 0) {
            output.note("A rebuild restores only the version that has won. It leaves out " + found.conflicts()
                    + " losing versions of conflicts, and " + found.overtaken()
                    + " fast writes that lost against a newer version.");
        }
        found.unreadable().forEach(name -> output.note("not readable: " + name));
    }

    /** Counts the results, and prints the name of each file that was not restored. */
    private static final class Results {
        private final Output output;
        private final Map<Outcome, Integer> counts = new EnumMap<>(Outcome.class);
        private final JsonArray wrong = new JsonArray();
        private final Set<String> filledBuckets = new TreeSet<>();

        Results(Output output) {
            this.output = output;
        }

        void add(Salvage.Result result) {
            counts.merge(result.outcome(), 1, Integer::sum);
            if (result.outcome() == Outcome.RESTORED) {
                filledBuckets.add(result.file().bucket());
            }
            if (result.outcome() != Outcome.RESTORED && result.outcome() != Outcome.ALREADY_PRESENT) {
                String name = result.file().bucket() + "/" + result.file().key();
                String named =
                        result.detail().startsWith(name + ": ") ? result.detail() : name + ": " + result.detail();
                output.line(Visible.name(result.outcome() + " " + named));
                JsonObject json = new JsonObject();
                json.addProperty("file", name);
                json.addProperty("outcome", result.outcome().name());
                json.addProperty("detail", result.detail());
                wrong.add(json);
            } else if (!result.detail().isEmpty()) {
                output.note(result.file().bucket() + "/" + result.file().key() + ": " + result.detail());
            }
        }

        private int count(Outcome outcome) {
            return counts.getOrDefault(outcome, 0);
        }

        String text(boolean listed, Salvage.Summary found) {
            return count(Outcome.RESTORED)
                    + (listed
                            ? " files are whole, "
                            : " files restored, " + count(Outcome.ALREADY_PRESENT) + " were there, ")
                    + (listed ? "" : count(Outcome.OTHER_VERSION_PRESENT) + " in another version, ")
                    + count(Outcome.INCOMPLETE) + " incomplete, "
                    + found.unreadable().size() + " not readable";
        }

        JsonObject json(Salvage.Summary found) {
            JsonObject json = new JsonObject();
            JsonArray sources = new JsonArray();
            for (Salvage.Source source : found.sources()) {
                JsonObject one = new JsonObject();
                one.addProperty("path", source.path().toString());
                one.addProperty("records", source.registers());
                one.add("notes", JsonShapes.array(source.notes(), JsonPrimitive::new));
                sources.add(one);
            }
            json.add("sources", sources);
            json.addProperty("files", found.files());
            json.addProperty("bytes", found.bytes());
            json.addProperty("deleted", found.deleted());
            json.addProperty("conflicts", found.conflicts());
            json.addProperty("overtaken", found.overtaken());
            json.add("unreadable", JsonShapes.array(found.unreadable(), JsonPrimitive::new));
            json.addProperty("good", count(Outcome.RESTORED));
            json.addProperty("there", count(Outcome.ALREADY_PRESENT));
            json.add("wrong", wrong);
            return json;
        }

        ExitCode exitCode(Salvage.Summary found) {
            if (count(Outcome.INCOMPLETE) > 0 || !found.unreadable().isEmpty()) {
                return ExitCode.CORRUPT;
            }
            return count(Outcome.OTHER_VERSION_PRESENT) > 0 ? ExitCode.PRECONDITION : ExitCode.OK;
        }
    }
}
