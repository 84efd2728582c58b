package io.keplerfs.cluster.view;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;

/**
 * The last word of an operator on whether the level may rise by itself: {@code long time | uint level}.
 *
 * <p>It is no part of the view. Each node stores it and tells it to the others.
 * A rise needs the promise of every member, so one member that knows the hold is enough.
 *
 * @param millis time of the cluster at which the operator asked. The later hold wins
 * @param level the level at which the cluster stays, 0 for none
 */
record LevelHold(long millis, int level) {
    static final LevelHold NONE = new LevelHold(0, 0);

    static LevelHold read(WireReader in) {
        return new LevelHold(in.int64(), in.uint());
    }

    WireWriter write(WireWriter out) {
        return out.int64(millis).uint(level);
    }

    boolean keeps(FormatLevel present) {
        return level == present.number();
    }

    boolean replaces(LevelHold other) {
        return millis != other.millis ? millis > other.millis : level > other.level;
    }

    LevelHold next(int newLevel, long nowMillis) {
        return new LevelHold(Math.max(millis + 1, nowMillis), newLevel);
    }
}
