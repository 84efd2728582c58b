package io.keplerfs.backend.swim;

/**
 * Scores how much this node should distrust its own probes (Lifeguard, section IV-A). The score rises when expected answers do
 * not arrive, and falls with each answer. So a slow node waits longer before it accuses others.
 */
final class LocalHealth {
    /** Lifeguard's S. The probes of a very slow node take nine times as long. */
    private static final int WORST = 8;

    private int score;

    void better() {
        score = Math.max(0, score - 1);
    }

    void worse(int by) {
        score = Math.min(WORST, score + by);
    }

    int multiplier() {
        return score + 1;
    }

    /** Returns 0 for a node that is well. */
    int score() {
        return score;
    }
}
