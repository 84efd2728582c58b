package io.keplerfs.inner;

import java.util.Optional;

/**
 * Asks a node whether it can unwrap a data key, and whether the MAC of a copy was made with that key. A restore has no keys of its own.
 * No node gives out a MAC, because the caller could then forge copies.
 *
 * @param wrappedKey the note in which the file keeps its data key
 * @param seal empty if the copy has no MAC
 */
public record KeyCheck(String wrappedKey, Optional<Seal> seal) {
    /** The digest of a copy, and the MAC that the copy claims for it. Both are hexadecimal. */
    public record Seal(String digest, String mac) {}

    /** What a node has found out about a seal. */
    public enum Mac {
        VALID,
        INVALID,
        /** There was no seal, or the node lacks the key. */
        UNCHECKED
    }

    /**
     * The answer of a node.
     *
     * @param obstacle why it cannot decrypt the file, for people. Empty if it can
     */
    public record Result(Optional<String> obstacle, Mac mac) {}
}
