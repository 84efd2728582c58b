package io.keplerfs.text;

import org.jspecify.annotations.Nullable;

/** Says that a document is no XML, exceeds a limit or lacks an element. It has no stack trace, because anybody can cause it. */
public final class MalformedXmlException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public MalformedXmlException(String message) {
        this(message, null);
    }

    public MalformedXmlException(String message, @Nullable Throwable cause) {
        super(message, cause, false, false);
    }
}
