package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;
import static io.keplerfs.json.FileJson.UNFILTERED;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileStream;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartInfo;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.wire.BytesHeader;
import io.keplerfs.json.FileJson;
import io.keplerfs.text.ContentHeaders;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import okhttp3.HttpUrl;
import okhttp3.Request;
import okhttp3.Response;

/**
 * Reads the file at one URL: a current version, an older one, or the loser of a conflict. Thread-safe.
 *
 * @param location throws IllegalArgumentException for an invalid name
 */
record RemoteFile(
        String bucket,
        String key,
        Supplier<HttpUrl> location,
        GetOptions options,
        RequestFactory requests,
        GatewayClient client) {
    /** How often a file with long notes may be replaced between the two requests that open it. */
    private static final int MAX_OPENINGS = 10;

    /** The same file, at a URL that serves only this version. */
    RemoteFile at(VersionId version) {
        return new RemoteFile(
                bucket, key, () -> ApiUrls.withVersion(location.get(), version), options, requests, client);
    }

    CompletableFuture<FileInfo> headAsync() {
        Deadline deadline = client.deadline(options.timeout());
        return client.async(deadline, () -> snapshot(deadline).info());
    }

    CompletableFuture<FileSnapshot> snapshotAsync() {
        Deadline deadline = client.deadline(options.timeout());
        return client.async(deadline, () -> snapshot(deadline));
    }

    private FileSnapshot snapshot(Deadline deadline) throws IOException {
        Map.Entry<FileInfo, Response> head = client.send(
                request(location, Request.Builder::head),
                deadline,
                response -> Map.entry(FileHeaders.read(bucket, key, response), response));
        FileInfo file =
                FileHeaders.omitNotes(head.getValue()) ? show("info", deadline, as(UNFILTERED.file())) : head.getKey();
        // The notes keep these headers, but a key may not see those, and an older gateway sends only them.
        Map<String, String> headers = new HashMap<>(
                file.version().equals(head.getKey().version()) ? FileHeaders.ofContent(head.getValue()) : Map.of());
        headers.putAll(ContentHeaders.inNotes(file.notes().pairs()));
        RemoteFile ordinary = new RemoteFile(bucket, key, location, options, requests, client.ordinary());
        boolean isEncrypted = file.isEncrypted() || head.getValue().header(BytesHeader.NAME) != null;
        return new RemoteFileSnapshot(file, headers, isEncrypted, ordinary.at(file.version()));
    }

    /** Opens the file with one GET. Only notes that are too long for a header cost a second one. */
    FileStream open() throws IOException {
        Deadline deadline = client.deadline(options.timeout());
        for (int opening = 1; opening <= MAX_OPENINGS; opening++) {
            Map.Entry<FileInfo, Response> opened = client.open(
                    request(location, Request.Builder::get),
                    deadline,
                    response -> Map.entry(FileHeaders.read(bucket, key, response), response));
            try {
                return stream(opened.getKey(), opened.getValue(), deadline);
            } catch (NotFoundException replaced) {
                opened.getValue().close();
            } catch (IOException | RuntimeException failure) {
                opened.getValue().close();
                throw failure;
            }
        }
        throw new UnavailableException("read " + bucket + "/" + key + ": the file was replaced " + MAX_OPENINGS
                + " times while it was opened");
    }

    private FileStream stream(FileInfo headers, Response response, Deadline deadline) throws IOException {
        RemoteFile version = at(headers.version());
        FileInfo file =
                FileHeaders.omitNotes(response) ? version.show("info", deadline, as(UNFILTERED.file())) : headers;
        checkDecrypted(file, response);
        return new FileStream(file, new RemoteStream(file, version, response));
    }

    /** A gateway of ded580ac sends the stored bytes, whatever is asked. */
    void checkDecrypted(FileInfo file, Response response) throws ForbiddenException {
        if (file.isEncrypted()
                && !options.storedBytes()
                && !BytesHeader.CONTENT.equals(response.header(BytesHeader.NAME))) {
            response.close();
            throw new ForbiddenException(
                    "read " + bucket + "/" + key
                            + ": the file is encrypted, and the release of this gateway cannot decrypt it. Update that node, or call another one");
        }
    }

    List<PartInfo> parts() throws IOException {
        return show("parts", client.deadline(options.timeout()), as(FileJson.PARTS_OF_FILE));
    }

    /** The request for the bytes {@code first} to {@code last}. */
    GatewayRequest range(long first, long last) throws InvalidRequestException {
        return request(location, request -> request.header("Range", "bytes=" + first + "-" + last));
    }

    private <T> T show(String what, Deadline deadline, GatewayClient.ResponseReader<T> reader) throws IOException {
        return client.send(
                request(
                        () -> location.get()
                                .newBuilder()
                                .addQueryParameter("show", what)
                                .build(),
                        Request.Builder::get),
                deadline,
                reader);
    }

    private GatewayRequest request(Supplier<HttpUrl> url, UnaryOperator<Request.Builder> finish)
            throws InvalidRequestException {
        return RequestFactory.checked(
                "read " + bucket + "/" + key,
                what -> GatewayRequest.read(
                        what, finish.apply(requests.content(url.get(), options)).build(), options.timeout()));
    }
}
