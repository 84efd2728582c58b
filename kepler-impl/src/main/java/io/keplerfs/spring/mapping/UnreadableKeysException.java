package io.keplerfs.spring.mapping;

/** No derived query would return all keys of an attribute. The message says why. */
public final class UnreadableKeysException extends RuntimeException {
    private final transient Mark mark;

    UnreadableKeysException(Mark mark, String reason) {
        super(reason);
        this.mark = mark;
    }

    public Mark mark() {
        return mark;
    }
}
