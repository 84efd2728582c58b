package io.keplerfs.cli.bench.target;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Consistency;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;

/** What differs between the native HTTP API, S3 and a filer. Each client has its own instance. */
interface HttpApi {
    String bucketPath();

    /** Returns the body of the request that creates the bucket, in ASCII. */
    String bucketSettings();

    String filePath(String key, Consistency consistency);

    /**
     * The request for a copy.
     *
     * @param body JSON in ASCII, or empty
     * @param copySource the header x-amz-copy-source, or empty
     */
    record Copy(String method, String path, String body, String copySource) {}

    Copy copy(String from, String to);

    /** @param headers each with its line end */
    record BulkDelete(String path, String headers, String body) {}

    BulkDelete bulkDelete(List<String> keys);

    /** How many files the answer to a bulk delete reports without an error. */
    int countDeleted(String body);

    String listPath(String prefix, String next, Consistency consistency);

    Client.Page parsePage(String body);

    /** Returns the headers that authenticate a request, each with its line end. A {@link Copy#copySource} is among them. */
    String authenticate(String method, String host, String pathAndQuery, String copySource);

    /** Encodes the value of a query parameter as RFC 3986 and Signature Version 4 demand. */
    static String encode(String value) {
        return URLEncoder.encode(value, UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replace("%7E", "~");
    }

    /** Returns all texts between two marks. A full parser of JSON or XML would cost as much CPU as the server needs. */
    static List<String> between(String body, String open, char close) {
        List<String> found = new ArrayList<>();
        int start = body.indexOf(open);
        while (start >= 0) {
            int end = body.indexOf(close, start + open.length());
            if (end < 0) {
                break;
            }
            found.add(body.substring(start + open.length(), end));
            start = body.indexOf(open, end);
        }
        return found;
    }
}
