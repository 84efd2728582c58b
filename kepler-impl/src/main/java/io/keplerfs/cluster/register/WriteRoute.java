package io.keplerfs.cluster.register;

import io.keplerfs.spi.RegisterKey;
import java.util.Optional;

/**
 * Tells whether another node can take a write over. See docs/internals/protocol.md#many-writers-of-one-key.
 *
 * @param rivals empty for a write that stays on this node
 * @param withdrawn whether an owner may remember an attempt of this write that has not happened and never can
 */
public record WriteRoute(Optional<Rivals> rivals, boolean withdrawn) {
    public static final WriteRoute HERE = new WriteRoute(Optional.empty(), false);

    /** What a node knows about other writers of its keys. */
    public interface Rivals {
        /** Is told that an owner has refused a ballot for a newer one. */
        void met(RegisterKey key);

        /** Whether another node should write the key. */
        boolean isBetterElsewhere(RegisterKey key);
    }

    public WriteRoute withdrawnIf(boolean happened) {
        return new WriteRoute(rivals, withdrawn || happened);
    }
}
