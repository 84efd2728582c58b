package io.keplerfs.backup.index;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The objects of an index at its target. Calls block, and fail only with an {@link IndexException} or for an interrupt. */
public interface IndexObjects {
    /** Writes an object, whatever is in its place. */
    void put(String name, byte[] content) throws IOException;

    /** @param version as listed, or empty for the current one */
    byte[] get(String name, Optional<String> version) throws IOException;

    /** As {@link #get}, for an object that never changes. That may take fewer requests. */
    default byte[] getPart(String name, Optional<String> version) throws IOException {
        return get(name, version);
    }

    void delete(String name) throws IOException;

    /** The names of the current objects. */
    List<String> list() throws IOException;

    /** Tells each version that is no delete marker, the newest of each name first. */
    void eachVersion(Consumer<Version> listener) throws IOException;

    /** @param arrivedAt by the clock of the target */
    record Version(String name, Optional<String> id, Instant arrivedAt) {}
}
