package io.keplerfs.base.wire;

/** The HTTP headers that carry {@link io.keplerfs.PutOptions#inherits} and the other internal options of a put. */
public final class InheritHeader {

    public static final String NAME = "X-Kepler-Inherit";

    /** Carries {@link io.keplerfs.PutOptions#keepsAttributes}. A gateway of the last release ignores it. */
    public static final String ATTRIBUTES = "X-Kepler-Keep-Attributes";

    /** Carries {@link io.keplerfs.PutOptions#addsAttributes}. A gateway of the last release ignores it. */
    public static final String ADDED_ATTRIBUTES = "X-Kepler-Add-Attributes";

    /** Carries {@link io.keplerfs.PutOptions#needsLastingParts}. A gateway of the last release ignores it. */
    public static final String LASTING_PARTS = "X-Kepler-Lasting-Parts";

    private InheritHeader() {}
}
