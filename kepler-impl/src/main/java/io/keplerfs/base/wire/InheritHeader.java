package io.keplerfs.base.wire;

/** The HTTP header that carries {@link io.keplerfs.PutOptions#inherits}. */
public final class InheritHeader {

    public static final String NAME = "X-Kepler-Inherit";

    /** Carries {@link io.keplerfs.PutOptions#keepsAttributes}. A gateway of the last release ignores it. */
    public static final String ATTRIBUTES = "X-Kepler-Keep-Attributes";

    /** Carries {@link io.keplerfs.PutOptions#addsAttributes}. A gateway of the last release ignores it. */
    public static final String ADDED_ATTRIBUTES = "X-Kepler-Add-Attributes";

    private InheritHeader() {}
}
