package io.keplerfs.cli.bench.target;

import io.keplerfs.Consistency;
import java.util.List;

/** The requests of the HTTP port of a SeaweedFS filer. A bucket is a directory, which the first put creates. */
final class FilerApi implements HttpApi {
    private final String directory;

    FilerApi(String bucket) {
        this.directory = "/" + bucket + "/";
    }

    @Override
    public String bucketPath() {
        throw unsupported("create or delete a bucket");
    }

    @Override
    public String bucketSettings() {
        return "";
    }

    @Override
    public String filePath(String key, Consistency consistency) {
        return directory + key;
    }

    @Override
    public Copy copy(String from, String to) {
        throw unsupported("copy");
    }

    @Override
    public BulkDelete bulkDelete(List<String> keys) {
        throw unsupported("delete in bulk");
    }

    @Override
    public int countDeleted(String body) {
        throw unsupported("delete in bulk");
    }

    /** The prefix must end with a slash, because a filer lists only directories. */
    @Override
    public String listPath(String prefix, String next, Consistency consistency) {
        return directory + prefix + "?limit=1000&lastFileName=" + HttpApi.encode(next);
    }

    @Override
    public Client.Page parsePage(String body) {
        boolean hasMore = body.lastIndexOf("\"ShouldDisplayLoadMore\":true") >= 0;
        return new Client.Page(
                HttpApi.between(body, "\"FullPath\":\"" + directory, '"'),
                hasMore ? String.join("", HttpApi.between(body, "\"LastFileName\":\"", '"')) : "");
    }

    /** Requests are unsigned. Without this header, a listing would be a page of HTML. */
    @Override
    public String authenticate(String method, String host, String pathAndQuery, String copySource) {
        return "Accept: application/json\r\n";
    }

    private static UnsupportedOperationException unsupported(String what) {
        return new UnsupportedOperationException(
                "a filer target cannot " + what + ". Use an s3 target with the S3 gateway of SeaweedFS");
    }
}
