package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;
import static io.keplerfs.json.FileJson.UNFILTERED;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.VersionPage;
import io.keplerfs.Versions;
import io.keplerfs.Waiting;
import io.keplerfs.inner.DoubtedPaths;
import io.keplerfs.json.NotesJson;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import okhttp3.HttpUrl;
import okhttp3.Response;

/** Lists, reads and removes the versions of one bucket over HTTP. Thread-safe. */
record RemoteVersions(String bucket, RequestFactory requests, GatewayClient client)
        implements Versions, Waiting.Direct<Versions> {
    private static final int NO_CONTENT = 204;

    @Override
    public Versions direct() {
        return new RemoteVersions(bucket, requests, client.direct());
    }

    @Override
    public CompletableFuture<VersionPage> listPageAsync(ListOptions options, Optional<VersionId> afterVersion) {
        return client.fetch(
                () -> requests.harmless("list versions of " + bucket + "/" + options.prefix(), () -> {
                    HttpUrl.Builder url = RequestFactory.page(ApiUrls.ofBucket("v1/versions/", bucket), options);
                    afterVersion.ifPresent(id -> url.addQueryParameter("afterVersion", id.toString()));
                    return url.build();
                }),
                as(UNFILTERED.versions()));
    }

    @Override
    public CompletableFuture<Optional<FileVersion>> findAsync(String key, Optional<VersionId> version) {
        return client.fetch(
                () -> requests.harmless("find a version of " + bucket + "/" + key, () -> {
                    HttpUrl notes = ApiUrls.notes(bucket, key);
                    return version.map(id -> ApiUrls.withVersion(notes, id)).orElse(notes);
                }),
                RemoteVersions::version);
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId version, GetOptions options) {
        return new RemoteBucket(bucket, requests, client, new DoubtedPaths())
                .file(key, options)
                .at(version)
                .snapshotAsync();
    }

    @Override
    public CompletableFuture<Optional<FileVersion>> deleteAsync(String key, VersionId version, DeleteOptions options) {
        return client.write(
                () -> requests.delete(
                        "delete " + bucket + "/" + key + " v" + version,
                        () -> url(ApiUrls.file(bucket, key), version, options.overridesHold()),
                        options),
                RemoteVersions::version);
    }

    @Override
    public CompletableFuture<FileInfo> replaceNotesAsync(FileInfo seen, Notes notes, boolean overrideHold) {
        return client.write(
                () -> requests.replace(
                        "change the notes of " + bucket + "/" + seen.key() + " v" + seen.version(),
                        () -> url(ApiUrls.notes(bucket, seen.key()), seen.version(), overrideHold),
                        NotesJson.etag(seen),
                        NotesJson.of(notes)),
                as(UNFILTERED.file()));
    }

    CompletableFuture<FileInfo> replaceCurrentNotes(FileInfo seen, Notes notes, boolean overrideHold, boolean ifFile) {
        if (ifFile && seen.fileId().equals(seen.version())) {
            // The gateway may be of the last release, which tells no id of a file, and takes none.
            return replaceNotesIfCurrent(seen, notes, overrideHold);
        }
        return client.write(
                () -> requests.replace(
                        "change the notes of " + bucket + "/" + seen.key(),
                        () -> url(ApiUrls.notes(bucket, seen.key()), seen.version(), overrideHold)
                                .newBuilder()
                                .removeAllQueryParameters("version")
                                .addQueryParameter(
                                        ifFile ? "ifFile" : "current",
                                        ifFile ? seen.fileId().toString() : "true")
                                .build(),
                        NotesJson.etagOfAnyVersion(seen),
                        NotesJson.of(notes)),
                as(UNFILTERED.file()));
    }

    CompletableFuture<FileInfo> replaceNotesIfCurrent(FileInfo seen, Notes notes, boolean overrideHold) {
        return client.write(
                () -> requests.replace(
                        "change the notes of " + bucket + "/" + seen.key(),
                        () -> url(ApiUrls.notes(bucket, seen.key()), seen.version(), overrideHold)
                                .newBuilder()
                                .addQueryParameter("ifCurrent", "true")
                                .build(),
                        NotesJson.etag(seen),
                        NotesJson.of(notes)),
                as(UNFILTERED.file()));
    }

    private static HttpUrl url(HttpUrl file, VersionId version, boolean overrideHold) {
        HttpUrl url = ApiUrls.withVersion(file, version);
        return overrideHold
                ? url.newBuilder().addQueryParameter("overrideHold", "true").build()
                : url;
    }

    /** Empty if the gateway says that there is no such version. */
    private static Optional<FileVersion> version(Response response) throws IOException {
        return response.code() == NO_CONTENT
                ? Optional.empty()
                : Optional.of(as(UNFILTERED.version()).read(response));
    }

    @Override
    public String toString() {
        return "Versions[" + bucket + "]";
    }
}
