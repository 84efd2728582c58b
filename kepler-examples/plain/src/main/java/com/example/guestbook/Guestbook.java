package com.example.guestbook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.FileStream;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.util.List;

/** Keeps lines of text in one file. Any number of threads and instances may sign at the same time. */
public final class Guestbook {
    private static final String KEY = "entries.txt";

    /** The text of the file, and the condition that nobody has changed it since. */
    private record Page(String text, PutOptions ifUnchanged) {}

    private final Bucket bucket;

    public Guestbook(Bucket bucket) {
        this.bucket = bucket;
    }

    /** Returns all entries, the oldest first. */
    public List<String> entries() throws IOException {
        return read().text().lines().toList();
    }

    /**
     * Adds one line at the end.
     *
     * @throws UnavailableException if too few instances answer. The book is unchanged
     * @throws IndeterminateException if it is unknown whether the book has the entry. It has it once at most
     */
    public void sign(String entry) throws IOException {
        while (true) {
            Page page = read();
            try {
                write((page.text() + entry + "\n").getBytes(UTF_8), page.ifUnchanged());
                return;
            } catch (PreconditionFailedException overtaken) {
                // Somebody else has signed since the read. The next round keeps that entry.
            }
        }
    }

    private Page read() throws IOException {
        try (FileStream file = bucket.open(KEY)) {
            return new Page(
                    new String(file.readAllBytes(), UTF_8),
                    PutOptions.ifMatch(file.info().etag()));
        } catch (NotFoundException unsigned) {
            return new Page("", PutOptions.ifAbsent());
        }
    }

    private void write(byte[] content, PutOptions options) throws KeplerException {
        try {
            bucket.put(KEY, content, options);
        } catch (IndeterminateException unknown) {
            // The put may have happened. Under the same version it happens once at most.
            try {
                bucket.put(KEY, content, options.retryOf(unknown.version()));
            } catch (UnavailableException stillUnknown) {
                throw unknown;
            }
        }
    }
}
