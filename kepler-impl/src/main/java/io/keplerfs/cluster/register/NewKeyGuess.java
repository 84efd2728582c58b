package io.keplerfs.cluster.register;

/**
 * Guesses from this node's latest puts whether the next one creates its key. All owners refuse the first value of a key that exists, so a
 * wrong guess costs one round without a sync. Confined to the loop.
 */
final class NewKeyGuess {
    /** A wrong guess costs an owner about as much as so many looks at its own row. */
    private static final int NEW_KEYS_TO_STOP_LOOKING = 16;

    private static final int OVERWRITES_TO_STOP_TRYING = 4;

    private int newKeysInARow = NEW_KEYS_TO_STOP_LOOKING;
    private int overwritesInARow;

    /** Whether an owner should look at its own row before it sends a first value. */
    boolean isWorthALook() {
        return newKeysInARow < NEW_KEYS_TO_STOP_LOOKING;
    }

    /** Whether a node that is no owner should send a first value. */
    boolean isWorthATry() {
        return overwritesInARow < OVERWRITES_TO_STOP_TRYING;
    }

    void note(boolean wasNew) {
        newKeysInARow = wasNew ? Math.min(newKeysInARow + 1, NEW_KEYS_TO_STOP_LOOKING) : 0;
        overwritesInARow = wasNew ? 0 : Math.min(overwritesInARow + 1, OVERWRITES_TO_STOP_TRYING);
    }
}
