package io.keplerfs.cli.commands;

import io.keplerfs.BucketInfo;
import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import java.io.IOException;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists buckets, or the files of one: {@code kepler ls}. */
@Command(
        name = "ls",
        description = "Lists all buckets, or the files of one bucket in byte order.",
        footer = {
            "",
            "Examples:",
            "  kepler ls                     every bucket",
            "  kepler ls reports             files and folders at the top of a bucket",
            "  kepler ls -rl reports/2026/   all files below a prefix, with size, time and etag"
        })
public final class LsCommand extends ClientCommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "BUCKET[/PREFIX]",
            description = "Bucket, and optionally the start of the keys. Default: list the buckets.")
    private Optional<FilePath> path = Optional.empty();

    @Option(
            names = {"-r", "--recursive"},
            description = "List files in folders too. Otherwise a folder is one line that ends with '/'.")
    private boolean recursive;

    @Option(
            names = {"-l", "--long"},
            description = "Show size, time of the last write and etag.")
    private boolean detailed;

    @Option(names = "--consistency", paramLabel = "LEVEL", description = "quorum (default) or local.")
    private Consistency consistency = Consistency.QUORUM;

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        if (path.isPresent()) {
            listFiles(cluster, path.get(), output);
        } else {
            for (BucketInfo bucket : cluster.listBuckets(ListOptions.prefix(""))) {
                output.result(() -> BucketsCommand.line(bucket, detailed), () -> JsonShapes.bucket(bucket));
            }
        }
        return ExitCode.OK;
    }

    private void listFiles(KeplerCluster cluster, FilePath path, Output output) throws IOException {
        ListOptions first = ListOptions.prefix(path.key()).withConsistency(consistency);
        Optional<ListOptions> next = Optional.of(recursive ? first : first.withDelimiter("/"));
        while (next.isPresent()) {
            ListOptions options = next.get();
            ListPage page = cluster.bucket(path.bucket()).listPage(options);
            for (String prefix : page.commonPrefixes()) {
                output.item(() -> Visible.name(folder(prefix)), () -> JsonShapes.prefix(path.bucket(), prefix));
            }
            for (FileInfo file : page.files()) {
                output.item(() -> Visible.name(line(file)), () -> JsonShapes.file(file));
            }
            next = page.next().map(options::withAfter);
        }
    }

    private String folder(String prefix) {
        return detailed ? String.format("%10s  %-24s  %-32s  %s", "-", "-", "-", prefix) : prefix;
    }

    private String line(FileInfo file) {
        return detailed
                ? String.format(
                        "%10s  %-24s  %-32s  %s",
                        Amounts.bytes(file.sizeBytes()), file.modifiedAt(), file.etag(), file.key())
                : file.key();
    }
}
