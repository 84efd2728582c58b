package io.keplerfs.backend.swim;

import io.keplerfs.backend.swim.DropLog.Reason;
import io.keplerfs.base.wire.MalformedMessageException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes messages into sealed envelopes and decodes received ones. Thread-safe. */
final class EnvelopeCodec {
    /**
     * A message and the cluster of its sender. Only hellos may cross from one cluster to another.
     *
     * @param cluster empty while the sender has no cluster
     */
    record Envelope(Optional<UUID> cluster, GossipMessage message) {
        private boolean crossesClusters() {
            return message instanceof GossipMessage.Hello || message instanceof GossipMessage.HelloReply;
        }
    }

    private final Seal seal;
    private final DropLog drops;

    private volatile Optional<UUID> cluster = Optional.empty();

    EnvelopeCodec(Seal seal, DropLog drops) {
        this.seal = seal;
        this.drops = drops;
    }

    Optional<UUID> cluster() {
        return cluster;
    }

    void enterCluster(Optional<UUID> newCluster) {
        cluster = newCluster;
    }

    /**
     * Addresses a message to the present cluster of this node. Confined to the thread that owns the members, because a claim
     * about members of one cluster must never reach another one.
     */
    Envelope envelope(GossipMessage message) {
        return new Envelope(cluster, message);
    }

    byte[] encode(Envelope envelope) {
        return seal.wrap(envelope.cluster(), GossipCodec.encode(envelope.message()));
    }

    /**
     * Returns whether the envelope is for the present cluster of this node, and counts it if it is not. Confined to the thread
     * that owns the members, because this node may have changed its cluster while the envelope was queued. A single old member
     * would mix the two clusters for a day.
     */
    boolean isForOurCluster(Envelope envelope) {
        Optional<UUID> ours = cluster;
        boolean forUs = envelope.crossesClusters()
                || (ours.isPresent() && envelope.cluster().equals(ours));
        if (!forUs) {
            drops.count(Reason.FOREIGN, envelope.message().sender().label(), "its cluster is " + envelope.cluster());
        }
        return forUs;
    }

    /** Returns null if the envelope cannot be opened. The reason is counted, and logged now and then. */
    @Nullable
    Envelope decode(byte[] bytes, Object from) {
        try {
            return decode(seal.unwrap(bytes), from);
        } catch (DroppedPacketException refused) {
            drop(refused, from);
            return null;
        }
    }

    /** Reads the rest of an envelope from a connection. Returns null like the other methods. */
    @Nullable
    Envelope decode(Seal.Opened opened, InputStream rest, Object from) throws IOException {
        try {
            return decode(opened.readRest(rest), from);
        } catch (DroppedPacketException refused) {
            drop(refused, from);
            return null;
        }
    }

    private @Nullable Envelope decode(Seal.Unwrapped unwrapped, Object from) {
        try {
            return new Envelope(unwrapped.cluster(), GossipCodec.decode(unwrapped.message()));
        } catch (MalformedMessageException malformed) {
            drop(Reason.MALFORMED, from, String.valueOf(malformed.getMessage()));
            return null;
        }
    }

    /** Returns null if {@link Seal#open} refuses the first piece. */
    Seal.@Nullable Opened open(byte[] start, int length, Object from) {
        try {
            return seal.open(start, length);
        } catch (DroppedPacketException refused) {
            drop(refused, from);
            return null;
        }
    }

    private void drop(DroppedPacketException refused, Object from) {
        drop(refused.reason(), from, String.valueOf(refused.getMessage()));
    }

    void drop(Reason reason, Object from, String detail) {
        drops.count(reason, from, detail);
    }
}
