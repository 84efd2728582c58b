package io.keplerfs.gateway.http.routes;

import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.json.ClusterJson;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Serves {@code POST /v1/backup?to=<absolute path>}, which copies the node's metadata to a new file on the node's machine.
 *
 * <p>The response does not carry the copy: it holds the cluster secrets, which the
 * permissions of a file protect.
 */
record BackupRoute(Function<Path, CompletableFuture<MetadataBackup>> backups) {
    void serve(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly("to");
        Path to = path(target.query()
                .text("to")
                .orElseThrow(() -> RefusedRequestException.invalid(
                        "the parameter to is missing. Give the absolute path of the new file: ?to=/backups/a.db")));
        exchange.target = target.about("", to.toString());
        exchange.answer(backups.apply(to), ClusterJson.BACKUP);
    }

    private static Path path(String text) throws RefusedRequestException {
        try {
            Path path = Path.of(text);
            if (path.isAbsolute()) {
                return path;
            }
        } catch (InvalidPathException strange) {
            throw RefusedRequestException.invalid(
                    "'" + RequestText.printable(text) + "' is not a path: " + strange.getReason());
        }
        throw RefusedRequestException.invalid("'" + RequestText.printable(text)
                + "' is not an absolute path. The working directory of the node can differ from yours");
    }
}
