package io.keplerfs.cli.processes;

import io.keplerfs.KeplerCluster;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.UploadSweeper;
import java.time.Duration;
import java.util.Arrays;

/** Sweeps a whole bucket with the jar of the last release, and with times after which everything in its trash has expired. */
final class ReleasedSweep {
    private ReleasedSweep() {}

    /** The arguments are the URL, the bucket, and the keys in use. */
    public static void main(String[] arguments) throws Exception {
        try (KeplerCluster cluster = KeplerCluster.connect(arguments[0]);
                UploadSweeper sweeper = UploadSweeper.of(
                                cluster, arguments[1], () -> Arrays.stream(arguments, 2, arguments.length))
                        .withAfter(Duration.ofSeconds(1))
                        .withKeep(Duration.ofSeconds(1))) {
            SweepReport report = sweeper.confirm();
            System.out.println("files=" + report.files() + " trashed=" + report.trashed() + " deleted="
                    + report.deleted() + " missing=" + report.missing() + " problem=" + report.problem());
        }
    }
}
