package io.keplerfs.cli.commands;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploads;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists or aborts unfinished uploads in parts: {@code kepler uploads}. */
@Command(
        name = "uploads",
        description =
                "Lists unfinished uploads, and when each expires. Their parts take space. Those of an outbox never expire.",
        footer = {"", "Examples:", "  kepler uploads backup", "  kepler uploads backup/disk.img --abort"})
public final class UploadsCommand extends ClientCommand {
    @Parameters(paramLabel = "BUCKET[/PREFIX]", description = "Only uploads whose key begins like this.")
    private FilePath prefix = new FilePath("", "");

    @Option(names = "--abort", description = "Abort them, also those that are running, and delete their parts.")
    private boolean abort;

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        PartUploads uploads = cluster.bucket(prefix.bucket()).partUploads();
        for (PartUploadInfo info : uploads.list(prefix.key())) {
            PartUpload upload = uploads.get(info.key(), info.id());
            long storedBytes =
                    upload.parts().stream().mapToLong(PartInfo::sizeBytes).sum();
            if (abort) {
                upload.abort();
                output.changes().add("aborted upload " + info.id());
            }
            output.result(() -> asText(info, storedBytes), () -> asJson(info, storedBytes));
        }
        return ExitCode.OK;
    }

    private String asText(PartUploadInfo upload, long storedBytes) {
        return upload.id() + "  " + Visible.name(upload.key()) + "  " + Amounts.bytes(storedBytes)
                + upload.layout()
                        .map(layout -> " of " + Amounts.bytes(layout.sizeBytes()))
                        .orElse("")
                + (abort
                        ? "  aborted"
                        : "  expires "
                                + upload.expiresAt()
                                        .map(end -> end.truncatedTo(ChronoUnit.SECONDS)
                                                .toString())
                                        .orElse("never"));
    }

    private JsonObject asJson(PartUploadInfo upload, long storedBytes) {
        JsonObject json = new JsonObject();
        json.addProperty("upload", upload.id());
        json.addProperty("key", upload.key());
        json.addProperty("storedBytes", storedBytes);
        upload.layout().ifPresent(layout -> json.addProperty("sizeBytes", layout.sizeBytes()));
        upload.expiresAt().ifPresent(end -> json.addProperty("expiresAt", end.toString()));
        json.addProperty("aborted", abort);
        return json;
    }
}
