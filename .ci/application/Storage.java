import java.io.InputStream;
import java.util.List;
import java.util.OptionalLong;

/**
 * A place where an application keeps its files, behind one interface. Many threads call it at once, and each change is durable when
 * its call returns. A storage has only the calls that a row of the benchmark needs.
 */
interface Storage {
    /** The size of a pool, which is that of the row with the most threads. */
    int CONNECTIONS = 32;

    void put(String key, byte[] content) throws Exception;

    InputStream open(String key) throws Exception;

    /** Comes before each step that uses this folder, and is not timed. */
    default void prepare(String folder) throws Exception {}

    default void overwrite(String key, byte[] content) throws Exception {
        put(key, content);
    }

    /** Returns false if the key is taken. */
    default boolean putIfAbsent(String key, byte[] content) throws Exception {
        throw lacks("conditional puts");
    }

    default void putInParts(String key, byte[] content) throws Exception {
        throw lacks("uploads in parts");
    }

    /** Takes a lock, writes the file, and releases the lock. */
    default void putUnderLock(String lock, String key, byte[] content) throws Exception {
        throw lacks("locks");
    }

    default void append(String key, byte[] content) throws Exception {
        throw lacks("appends");
    }

    default InputStream openRange(String key, int from, int length) throws Exception {
        throw lacks("ranges");
    }

    /** Empty if the file does not exist. */
    default OptionalLong sizeBytes(String key) throws Exception {
        throw lacks("sizes");
    }

    /** Returns the keys in a folder, whose name ends with a slash. */
    default List<String> list(String folder) throws Exception {
        throw lacks("listings");
    }

    default void copy(String from, String to) throws Exception {
        throw lacks("copies");
    }

    default void move(String from, String to) throws Exception {
        throw lacks("moves");
    }

    default void setNote(String key, String note) throws Exception {
        throw lacks("notes");
    }

    default String note(String key) throws Exception {
        throw lacks("notes");
    }

    /** Returns whether the file existed. */
    default boolean delete(String key) throws Exception {
        throw lacks("deletes");
    }

    /** Returns the number of files that existed. */
    default int deleteAll(List<String> keys) throws Exception {
        throw lacks("bulk deletes");
    }

    default void close() throws Exception {}

    private UnsupportedOperationException lacks(String feature) {
        return new UnsupportedOperationException(getClass().getName() + " has no " + feature);
    }
}
