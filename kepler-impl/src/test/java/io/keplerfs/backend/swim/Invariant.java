package io.keplerfs.backend.swim;

/** A rule that every simulated run must obey. Reports a violation with {@link GossipNetwork#fail}. */
interface Invariant {
    /** Called when a node reports a change to its host. */
    default void changed(GossipNode at, Effect.MemberChanged change) {}

    /** Called when a node sends a packet of {@code bytes} bytes. */
    default void sent(GossipNode from, GossipMessage.Packet packet, int bytes) {}

    /** Called once per second for each node. */
    default void watched(GossipNode node) {}

    /** Called when all faults ended long ago. */
    default void settled(GossipNetwork network) {}
}
