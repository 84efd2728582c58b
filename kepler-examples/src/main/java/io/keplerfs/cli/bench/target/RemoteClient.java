package io.keplerfs.cli.bench.target;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Consistency;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Calls a server over HTTP, with the same code for every {@link HttpApi}. After a failure the caller closes it. */
final class RemoteClient implements Client {
    private static final HttpConnection.Sink DISCARD = (position, piece) -> {};

    private final Endpoint endpoint;
    private final HttpApi api;
    private final Content content = new Content();
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(Content.PIECE_BYTES);
    private @Nullable HttpConnection current;

    RemoteClient(Endpoint endpoint, HttpApi api) {
        this.endpoint = endpoint;
        this.api = api;
    }

    @Override
    public void connect() throws IOException {
        connection();
    }

    @Override
    public void createBucket() throws IOException {
        byte[] body = api.bucketSettings().getBytes(UTF_8);
        HttpConnection connection = connection();
        connection.send(putHead(api.bucketPath(), body.length), ByteBuffer.wrap(body));
        connection.receive(DISCARD);
    }

    @Override
    public void deleteBucket() throws IOException {
        request("DELETE", api.bucketPath()).receive(DISCARD);
    }

    @Override
    public void put(BenchFile file) throws IOException {
        HttpConnection connection = connection();
        ByteBuffer head = putHead(api.filePath(file.key(), Consistency.QUORUM), file.sizeBytes());
        connection.send(head, content.piece(file, 0, Content.PIECE_BYTES));
        for (long position = Content.PIECE_BYTES; position < file.sizeBytes(); position += Content.PIECE_BYTES) {
            connection.send(content.piece(file, position, Content.PIECE_BYTES));
        }
        connection.receive(DISCARD);
    }

    @Override
    public void get(BenchFile file, Consistency consistency) throws IOException {
        HttpConnection connection = request("GET", api.filePath(file.key(), consistency));
        Content.verifySize(file, connection.receive((position, piece) -> content.verify(file, position, piece)));
    }

    @Override
    public void copy(String from, String to) throws IOException {
        HttpApi.Copy copy = api.copy(from, to);
        byte[] body = copy.body().getBytes(UTF_8);
        String headers = (body.length == 0 ? "" : "Content-Type: application/json\r\n") + "Content-Length: "
                + body.length + "\r\n";
        HttpConnection connection = connection();
        connection.send(head(copy.method(), copy.path(), headers, copy.copySource()), ByteBuffer.wrap(body));
        // S3 may send the status 200 before it knows the result.
        String answer = connection.receiveText();
        if (answer.stripLeading().startsWith("<")) {
            Xml result = Xml.parse(answer.getBytes(UTF_8));
            if (result.name().equals("Error")) {
                throw new IOException("the copy failed: " + result.text("Code").orElse(""));
            }
        }
    }

    @Override
    public Page list(String prefix, String next, Consistency consistency) throws IOException {
        return api.parsePage(getText(api.listPath(prefix, next, consistency)));
    }

    @Override
    public void delete(BenchFile file) throws IOException {
        request("DELETE", api.filePath(file.key(), Consistency.QUORUM)).receive(DISCARD);
    }

    @Override
    public void deleteAll(List<String> keys) throws IOException {
        HttpApi.BulkDelete delete = api.bulkDelete(keys);
        byte[] body = delete.body().getBytes(UTF_8);
        HttpConnection connection = connection();
        connection.send(
                head("POST", delete.path(), delete.headers() + "Content-Length: " + body.length + "\r\n", ""),
                ByteBuffer.wrap(body));
        // The status is 200 even if every file has failed.
        String answer = connection.receiveText();
        int deleted = api.countDeleted(answer);
        if (deleted != keys.size()) {
            throw new IOException("the bulk delete has deleted " + deleted + " of " + keys.size() + " files");
        }
    }

    String getText(String path) throws IOException {
        return request("GET", path).receiveText();
    }

    private HttpConnection request(String method, String path) throws IOException {
        HttpConnection connection = connection();
        connection.send(head(method, path, "", ""));
        return connection;
    }

    private ByteBuffer putHead(String path, long sizeBytes) {
        return head("PUT", path, "Content-Type: application/octet-stream\r\nContent-Length: " + sizeBytes + "\r\n", "");
    }

    private ByteBuffer head(String method, String path, String headers, String copySource) {
        String host = endpoint.url().getRawAuthority();
        String head = method + " " + path + " HTTP/1.1\r\nHost: " + host + "\r\n" + headers
                + api.authenticate(method, host, path, copySource) + "\r\n";
        return ByteBuffer.wrap(head.getBytes(ISO_8859_1));
    }

    private HttpConnection connection() throws IOException {
        if (current == null || !current.isOpen()) {
            current = HttpConnection.open(endpoint, buffer);
        }
        return current;
    }

    @Override
    public void close() throws IOException {
        if (current != null) {
            current.close();
        }
    }
}
