package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Member;
import io.keplerfs.Notes;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows the metadata of one file: {@code kepler stat}. */
@Command(
        name = "stat",
        description = "Shows size, etag and metadata of a file, and which nodes own it.",
        footer = {"", "Example:", "  kepler stat reports/2026/q3.pdf"})
public final class StatCommand extends ClientCommand {
    @Parameters(paramLabel = "BUCKET/KEY", description = "The file.")
    private FilePath path = new FilePath("", "");

    @Option(names = "--consistency", paramLabel = "LEVEL", description = "quorum (default) or local.")
    private Consistency consistency = Consistency.QUORUM;

    @Option(names = "--version", paramLabel = "ID", description = "An older version, as 'kepler versions' shows it.")
    private Optional<VersionId> version = Optional.empty();

    @Override
    public void check() {
        path.requireKey();
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        GetOptions options = GetOptions.defaults().withConsistency(consistency);
        Bucket bucket = cluster.bucket(path.bucket());
        FileInfo file = version.isPresent()
                ? bucket.versions()
                        .snapshot(path.key(), version.get(), options.withStoredBytes())
                        .info()
                : bucket.head(path.key(), options);
        List<Member> owners = ClusterAdmin.of(cluster).manifestOwners(path.bucket(), path.key());
        output.result(() -> text(file, owners), () -> asJson(file, owners));
        return ExitCode.OK;
    }

    private static String text(FileInfo file, List<Member> owners) {
        return "file      " + file.bucket() + "/" + Visible.name(file.key())
                + "\nsize      " + file.sizeBytes() + " bytes (" + Amounts.bytes(file.sizeBytes()) + ")"
                + "\netag      " + file.etag()
                + "\ntype      " + file.contentType()
                + "\nmodified  " + file.modifiedAt()
                + "\nowners    " + owners.stream().map(Member::label).collect(Collectors.joining(", "))
                + lines("meta", file.metadata()) + lines(file.notes());
    }

    private static String lines(Notes notes) {
        Hold hold = notes.hold();
        return (notes.tag().isEmpty() ? "" : "\ntag       " + Visible.name(notes.tag()))
                + lines("note", notes.pairs())
                + (hold.mode() == Hold.Mode.NONE
                        ? ""
                        : "\nhold      " + JsonShapes.word(hold.mode()) + " until " + hold.until())
                + (hold.legal() ? "\nhold      legal" : "");
    }

    private static String lines(String title, Map<String, String> pairs) {
        return pairs.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .map(pair -> String.format("\n%-10s%s", title, Visible.name(pair.getKey() + "=" + pair.getValue())))
                .collect(Collectors.joining());
    }

    private static JsonObject asJson(FileInfo file, List<Member> owners) {
        JsonObject object = JsonShapes.file(file);
        object.add("owners", JsonShapes.array(owners, JsonShapes::member));
        return object;
    }
}
