package io.keplerfs.base.wire;

/** Says why bytes from a peer or a disk do not match their format. Such bytes are expected, so they are never asserted. */
public final class MalformedMessageException extends RuntimeException {
    public MalformedMessageException(String message) {
        super(message);
    }
}
