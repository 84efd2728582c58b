import java.io.InputStream;

/** A place where an application keeps its files. Many threads call it at once. */
interface Storage {
    /** Stores a file under a new key, and returns when the store has acknowledged it. */
    void put(String key, byte[] content) throws Exception;

    InputStream open(String key) throws Exception;

    /** Stops a store that runs in this JVM. */
    default void close() throws Exception {}
}
