package io.keplerfs.cli.commands;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.PartialMove;
import io.keplerfs.cli.console.FolderOutput.Verb;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.FolderReport;
import java.io.IOException;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Renames a file: {@code kepler mv}. */
@Command(
        name = "mv",
        description =
                "Renames a file or a folder: makes a server-side copy of each file, then deletes the version that was copied.",
        footer = {
            "",
            "If it breaks off, both names may exist. Then run it again.",
            "",
            "Examples:",
            "  kepler mv reports/draft.pdf reports/q3.pdf",
            "  kepler mv -r reports/drafts/ reports/2026/"
        })
public final class MvCommand extends CpCommand {
    @Mixin
    private final ConfirmationFlag confirmation = new ConfirmationFlag();

    @Override
    public void check() {
        require(version.isEmpty(), "only the current version can be renamed. Use 'kepler cp --version'");
        super.check();
    }

    @Override
    Verb verb() {
        return Verb.MOVE;
    }

    @Override
    FolderReport transfer(Folder source, Folder target, FolderOptions options) throws IOException {
        return source.moveTo(
                target, confirmation.applyTo(options, environment(), source.toString(), target.toString()));
    }

    @Override
    void afterCopy(Bucket bucket, FileInfo source) throws KeplerException {
        Optional<PartialMove> partial = PartialMove.deleteSource(bucket, source, DeleteOptions.defaults());
        if (partial.isPresent()) {
            throw partial.get().cause(); // the report names the copy among the changes
        }
    }
}
