package io.keplerfs.cluster.view;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.text.ReleaseName;

/**
 * A release of KeplerFS, and the numbers of the {@linkplain FormatLevel format levels} at which it works. Another node may know
 * levels for which this release has no constant.
 */
public record Release(String name, int oldestLevel, int newestLevel) {
    /** What a node runs that announces no release. */
    public static final Release FIRST = new Release("eb7be69e", 1, 1);

    /** The release of this code. */
    public static final Release THIS =
            new Release(ReleaseName.read(), FormatLevel.OLDEST.number(), FormatLevel.NEWEST.number());

    public Release {
        if (oldestLevel < 1 || newestLevel < oldestLevel) {
            throw new IllegalArgumentException(
                    "release " + name + " knows the levels " + oldestLevel + " to " + newestLevel);
        }
    }

    public boolean knows(int level) {
        return oldestLevel <= level && level <= newestLevel;
    }

    /** Tells an operator why this release cannot work at a level, and what to do. */
    String advice(int level) {
        return "release " + this
                + (level > newestLevel
                        ? ". Update it to a release that knows level " + level
                        : ". Start it with a release that knows level " + level
                                + ", and run 'kepler upgrade finish' before the next update");
    }

    @Override
    public String toString() {
        return name
                + (oldestLevel == newestLevel
                        ? " (level " + oldestLevel + ")"
                        : " (levels " + oldestLevel + " to " + newestLevel + ")");
    }
}
