package io.keplerfs.client;

import com.google.gson.JsonObject;
import io.keplerfs.FileVersion;
import io.keplerfs.VersionPage;
import io.keplerfs.access.AccessJson;
import io.keplerfs.values.VersionId;
import io.keplerfs.wire.NotesJson;
import java.io.IOException;
import java.util.Optional;
import okhttp3.Response;

/** Converts the responses about versions to values of the API, as {@link ResponseJson} does for the others. */
final class VersionResponses {
    private static final int NO_CONTENT = 204;

    private VersionResponses() {}

    static VersionPage versionPage(Response response) throws IOException {
        return ResponseJson.parsed(
                response,
                page -> new VersionPage(
                        ResponseJson.list(page, "versions", VersionResponses::version),
                        ResponseJson.texts(page, "commonPrefixes"),
                        AccessJson.text(page, "next"),
                        AccessJson.text(page, "nextVersion").map(VersionId::parse)));
    }

    /** Empty if the gateway says that there is no such version. */
    static Optional<FileVersion> version(Response response) throws IOException {
        return response.code() == NO_CONTENT
                ? Optional.empty()
                : Optional.of(ResponseJson.parsed(response, VersionResponses::version));
    }

    private static FileVersion version(JsonObject version) {
        return new FileVersion(
                ResponseJson.fileInfo(NotesJson.object(version, "file")),
                NotesJson.truth(version, "marker"),
                NotesJson.truth(version, "newest"));
    }
}
