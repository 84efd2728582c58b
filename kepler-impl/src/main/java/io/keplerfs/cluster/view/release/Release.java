package io.keplerfs.cluster.view.release;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.text.ReleaseName;
import java.util.regex.Pattern;

/**
 * A release of KeplerFS, and the numbers of the {@linkplain FormatLevel format levels} at which it works. Another node may know
 * levels for which this release has no constant.
 */
public record Release(String name, int oldestLevel, int newestLevel) {
    /** What a node runs that announces no release. */
    public static final Release FIRST = new Release("0.1.0-M1", 1, 1);

    /** The names of the builds that know level 6 and came before the last release. Their levels do not tell them from it. */
    private static final Pattern BEFORE_THE_LAST =
            Pattern.compile("0\\.1\\.0-M[67](\\+.*)?|.*\\+(8795f032|35c07748).*");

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

    /** Whether this release is too old to work beside the other one at any level. */
    public boolean isTooOldFor(Release other) {
        return newestLevel < other.oldestLevel
                || (!equals(other) && BEFORE_THE_LAST.matcher(name).matches());
    }

    /** Tells an operator why this release cannot work at a level, and what to do. */
    public String advice(int level) {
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
