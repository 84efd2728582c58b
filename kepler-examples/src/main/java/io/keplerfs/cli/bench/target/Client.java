package io.keplerfs.cli.bench.target;

import io.keplerfs.Consistency;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** Calls one bucket, one request at a time. It never repeats a request, so that each failure is counted. */
public interface Client extends Closeable {
    /**
     * Up to 1,000 names of a listing.
     *
     * @param keys in the order of the answer
     * @param next continues the listing. Empty on the last page
     */
    record Page(List<String> keys, String next) {}

    /** Connects ahead of the first request, so that its latency does not include a handshake. */
    void connect() throws IOException;

    void createBucket() throws IOException;

    void deleteBucket() throws IOException;

    void put(BenchFile file) throws IOException;

    /** Reads the file, and fails unless every byte is right. */
    void get(BenchFile file, Consistency consistency) throws IOException;

    /** Lets the server copy a file within the bucket. */
    void copy(String from, String to) throws IOException;

    /** Returns the first page if {@code next} is empty. */
    Page list(String prefix, String next, Consistency consistency) throws IOException;

    void delete(BenchFile file) throws IOException;

    /** Deletes up to 1,000 files with one request, and fails unless all are gone. */
    void deleteAll(List<String> keys) throws IOException;

    /** Closes the connection. The next request opens a new one. */
    @Override
    void close() throws IOException;
}
