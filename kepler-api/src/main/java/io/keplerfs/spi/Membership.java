package io.keplerfs.spi;

import io.keplerfs.values.Contact;
import io.keplerfs.values.Measure;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.Network;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.random.RandomGenerator;

/**
 * Finds the other nodes and detects which of them are alive. It knows nothing about the ownership of data.
 *
 * <p><b>Threads.</b> Thread-safe. Only {@link #bind}, {@link #leave} and {@link #close} block. The {@link Host} is called on
 * one thread of the membership at a time and must not block.
 *
 * <p><b>Clusters.</b> Nodes exchange gossip only while their {@link Host#card cards} name the same cluster. A node without a
 * cluster greets its seeds once a second, and each greeting carries both cards to both hosts. The host decides whether to join
 * the other's cluster.
 *
 * <p><b>Encoding.</b> You choose how to serialize {@code MemberInfo} and {@code ClusterCard}. Transmit every component unchanged,
 * even a weight of 0, which marks a member without data. Name the fields and ignore unknown ones, so that two versions of your
 * plug-in can run together.
 */
public interface Membership extends AutoCloseable {
    /**
     * Binds the port. Called once, before {@link #start}.
     *
     * @return the port, 0 if this membership has none
     * @throws IOException if the port cannot be bound. The message names it
     */
    int bind(String host, int port) throws IOException;

    /** Starts to gossip. Called once. */
    void start(Local local, Host host);

    /** Every known member, this node included, in no order. Dead members stay for a day, members that left for a minute. */
    List<MemberInfo> members();

    /**
     * What this node knows of each address of the seeds. A name has one entry for each of its addresses, and one if it cannot
     * be resolved. This node is an entry like any other.
     *
     * <p>A membership that finds nodes by itself, as in a registry, lists these. A node without configured seeds then bootstraps
     * one cluster together with them. If it lists no other node when {@link #start} returns, this node bootstraps its own.
     */
    List<Seed> seeds();

    /** Figures for operators at this moment. Cheap enough for a call each second. */
    Report report();

    /** Time within which a suspect member is alive again or dead. Empty if there is no such limit. */
    default Optional<Duration> longestSuspicion() {
        return Optional.empty();
    }

    /**
     * Tells the membership that the host's card has changed. It greets or joins other nodes without waiting for the next
     * period.
     */
    void cardChanged();

    /**
     * Seals with the first of these secrets and opens with all of them from now on. Only after {@link #start}. Does not block.
     */
    void use(Keyring keys);

    /** Tells other nodes that this one leaves. Waits until some of them have heard it, at most for the timeout. */
    void leave(Duration timeout);

    /** Frees port and threads without telling other nodes. Idempotent. */
    @Override
    void close();

    /**
     * The node's settings for its membership.
     *
     * @param self this node with its advertised address and its first incarnation, which is above that of every earlier run
     * @param seeds addresses {@code host:port}, resolved again at each try
     * @param known members of an earlier run, which also serve as seeds
     * @param keys secrets of the cluster
     * @param network preset for all time limits but the next two
     * @param probeInterval time between probes
     * @param probeTimeout timeout of a direct probe
     * @param random random source for choosing members to probe
     * @param threads creates every thread of the membership
     */
    record Local(
            MemberInfo self,
            List<String> seeds,
            List<MemberInfo> known,
            Keyring keys,
            Network network,
            Duration probeInterval,
            Duration probeTimeout,
            RandomGenerator random,
            ThreadFactory threads) {}

    /**
     * One address of the seeds.
     *
     * @param address {@code host:port}. A seed that was configured with an IP address keeps its text
     * @param node the node that answers there, empty if none does
     * @param refuses whether a node runs there that this one cannot talk to, because their secrets or versions differ
     */
    record Seed(String address, Optional<NodeId> node, boolean refuses) {}

    /**
     * Figures about the work of a membership.
     *
     * @param localHealth 0 to 8, how much it distrusts its own probes. 0 if it trusts them or does not measure this
     * @param contacts last contact with other members. A living member is in it at the latest after it has answered a probe,
     *     this node never
     * @param measures numbers for {@code /metrics}, with the same names at every call
     */
    record Report(int localHealth, Map<NodeId, Contact> contacts, List<Measure> measures) {
        /** Report of a membership that is not running. */
        public static final Report NONE = new Report(0, Map.of(), List.of());

        public Report {
            contacts = Map.copyOf(contacts);
            measures = List.copyOf(measures);
        }
    }

    /** The node that uses the membership. */
    interface Host {
        /** The card to send to other nodes now. Cheap and thread-safe. */
        ClusterCard card();

        /**
         * Called when a member is new, or when its state, address or incarnation has changed. In order for each member.
         *
         * @param before the earlier state. For a new member the same as now
         */
        void memberChanged(MemberState before, MemberInfo now);

        /**
         * Whether this node must look dead. The membership then neither sends nor answers, as if the process were paused. Cheap
         * and thread-safe.
         */
        default boolean silent() {
            return false;
        }

        /**
         * Called when a greeting reached a node of another cluster, or of any cluster while this node has none. A membership may also tell of a
         * seed that has the id of this node and another address. One of the two then stops serving.
         */
        void clusterMet(MemberInfo other, ClusterCard card);
    }
}
