package io.keplerfs.base.wire;

/** The HTTP header that carries {@link io.keplerfs.PutOptions#inherits}. */
public final class InheritHeader {

    public static final String NAME = "X-Kepler-Inherit";

    private InheritHeader() {}
}
