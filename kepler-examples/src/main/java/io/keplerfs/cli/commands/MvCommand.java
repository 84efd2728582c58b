package io.keplerfs.cli.commands;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.cli.console.CommandEnvironment;
import picocli.CommandLine.Command;

/** Renames a file: {@code kepler mv}. */
@Command(
        name = "mv",
        description = "Renames a file: copies it without moving a byte, then deletes the version that was copied.",
        footer = {
            "",
            "If it breaks off, both names may exist. Then run it again.",
            "",
            "Example:",
            "  kepler mv reports/draft.pdf reports/q3.pdf"
        })
public final class MvCommand extends CpCommand {
    public MvCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public void check() {
        if (version.isPresent()) {
            throw new IllegalArgumentException("only the current version can be renamed. Use 'kepler cp --version'");
        }
        super.check();
    }

    @Override
    void afterCopy(Bucket bucket, FileInfo source) throws KeplerException {
        bucket.delete(source.key(), DeleteOptions.defaults().withIfMatch(source.etag()));
    }
}
