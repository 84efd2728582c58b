package io.keplerfs.cli.commands;

import picocli.CommandLine.TypeConversionException;

/**
 * The name of a file, a prefix or a whole bucket on the command line.
 *
 * @param bucket text before the first slash
 * @param key text after it, which can be empty
 */
public record FilePath(String bucket, String key) {
    /** Splits the text at the first slash. Bucket names contain no slash. */
    static FilePath parse(String text) {
        int slash = text.indexOf('/');
        String bucket = slash < 0 ? text : text.substring(0, slash);
        if (bucket.isEmpty()) {
            throw new TypeConversionException("'" + text + "' names no bucket. Write BUCKET/KEY");
        }
        return new FilePath(bucket, slash < 0 ? "" : text.substring(slash + 1));
    }

    /** Returns this path if it names a file. */
    public FilePath requireKey() {
        if (key.isEmpty()) {
            throw new IllegalArgumentException("'" + bucket + "' names a bucket, not a file. Write BUCKET/KEY");
        }
        return this;
    }

    /** Whether it names a bucket or ends with a slash. */
    boolean isFolder() {
        return key.isEmpty() || key.endsWith("/");
    }

    /** Returns the text after the last slash of the key. */
    String lastName() {
        return key.substring(key.lastIndexOf('/') + 1);
    }

    @Override
    public String toString() {
        return bucket + "/" + key;
    }
}
