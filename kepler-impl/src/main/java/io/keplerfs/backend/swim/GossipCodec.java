package io.keplerfs.backend.swim;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Encodes gossip messages to bytes and decodes them. {@link Seal} wraps the bytes in an envelope. The types of the values are
 * those of {@link WireWriter}, and {@code GossipCodecTest} has an example.
 *
 * <pre>
 * message     u8 type, member sender (ALIVE or LEFT), then by type:
 *   1 Ping         long sequence, uuid target, claims
 *   2 Ack          long sequence, uuid target, claims
 *   3 PingRequest  long sequence, uuid target, address, uint waitMillis, claims
 *   4 Nack         long sequence, uuid target
 *   5 Gossip       claims
 *   6 Sync         long buckets, claims
 *   7 SyncReply    claims
 *   8 Hello        card
 *   9 HelloReply   card
 *   10 Compare     64 long sums
 *   11 CompareReply long buckets
 * claims      list of: member, [uuid by] only if SUSPECT or DEAD, [uint ageMinutes] only if DEAD
 * member      uuid id, text label, text zone, u8 weight, address, long incarnation,
 *             u8 state (0 ALIVE, 1 SUSPECT, 2 DEAD, 3 LEFT)
 * card        cluster: bool present [uuid], uint owners, bool hasData, uint replicationFactor
 * </pre>
 *
 * <p>The types 1 to 5 travel over UDP, and 1, 2 and 6 to 11 over TCP. The buckets are a set of bits for 64 groups of
 * members. A relay sends its Nack at 80 % of waitMillis. A member that a SyncReply reports as dead counts only as
 * suspect, unless the receiver did not know it. A member leaves with a Ping in which it is LEFT, and the Ack confirms
 * it. The card of a node without a cluster can end with {@code uuid founder}.
 *
 * <p>A label has 1 to 63 of {@code A-Za-z0-9._-}, a zone up to 63 characters, and a host up to 253 bytes. The gossip
 * port is at least 1. A weight is 1 to 100, or 0 for a member without data. An incarnation is at
 * most 2^62, waitMillis at most 60,000, and ageMinutes at most 527,040.
 */
final class GossipCodec {
    /** Fits an Ethernet frame of 1500 bytes with IPv6 and tunnel headers, so that no packet is ever fragmented. */
    static final int MAX_PACKET_BYTES = 1400;

    /** A full state has {@link Roster#MAX_MEMBERS} members of at most 560 bytes each. */
    static final int MAX_STREAM_BYTES = 10 << 20;

    /** Leaves room for 100 million years of milliseconds, and for every refutation without overflow. */
    static final long MAX_INCARNATION = 1L << 62;

    /** Longest wait for an indirect probe. Nodes far apart probe every 5 s. */
    static final int MAX_WAIT_MILLIS = 60_000;

    /** A year. Dead members are remembered for a day. */
    static final int MAX_AGE_MINUTES = 366 * 24 * 60;

    private static final Pattern LABEL = Pattern.compile("[A-Za-z0-9._-]{1,63}");
    private static final int MAX_ZONE_CHARACTERS = 63;
    private static final int MAX_WEIGHT = 100;

    /** The longest name that DNS allows. */
    private static final int MAX_HOST_BYTES = 253;

    /** In the order of their type bytes, which begin at 1. */
    private static final List<Class<? extends GossipMessage>> TYPES = List.of(
            GossipMessage.Ping.class,
            GossipMessage.Ack.class,
            GossipMessage.PingRequest.class,
            GossipMessage.Nack.class,
            GossipMessage.Gossip.class,
            GossipMessage.Sync.class,
            GossipMessage.SyncReply.class,
            GossipMessage.Hello.class,
            GossipMessage.HelloReply.class,
            GossipMessage.Compare.class,
            GossipMessage.CompareReply.class);

    /** In the order of their bytes, which begin at 0. */
    private static final List<MemberState> STATES =
            List.of(MemberState.ALIVE, MemberState.SUSPECT, MemberState.DEAD, MemberState.LEFT);

    private GossipCodec() {}

    static byte[] encode(GossipMessage message) {
        WireWriter out = new WireWriter();
        message(out, message);
        return out.toBytes();
    }

    /** Returns the size of the sealed packet that will carry the message. */
    static int packetBytes(GossipMessage message) {
        WireWriter out = new WireWriter();
        message(out, message);
        return Seal.OVERHEAD_BYTES + out.size();
    }

    static int claimBytes(Claim claim) {
        WireWriter out = new WireWriter();
        claim(out, claim);
        return out.size();
    }

    /** Throws only {@link MalformedMessageException}, for any bytes. */
    static GossipMessage decode(byte[] bytes) {
        WireReader in = new WireReader(bytes);
        GossipMessage message = message(in);
        in.end();
        return message;
    }

    private static void message(WireWriter out, GossipMessage message) {
        out.u8(type(message));
        member(out, message.sender());
        if (message instanceof GossipMessage.Ping ping) {
            out.int64(ping.sequence()).node(ping.target());
            claims(out, ping.claims());
        } else if (message instanceof GossipMessage.Ack ack) {
            out.int64(ack.sequence()).node(ack.target());
            claims(out, ack.claims());
        } else if (message instanceof GossipMessage.PingRequest ask) {
            out.int64(ask.sequence()).node(ask.target());
            out.address(ask.targetAddress()).uint(ask.waitMillis());
            claims(out, ask.claims());
        } else if (message instanceof GossipMessage.Nack nack) {
            out.int64(nack.sequence()).node(nack.target());
        } else if (message instanceof GossipMessage.Hello hello) {
            card(out, hello.card());
        } else if (message instanceof GossipMessage.HelloReply reply) {
            card(out, reply.card());
        } else if (message instanceof GossipMessage.Sync sync) {
            out.int64(sync.buckets());
            claims(out, sync.claims());
        } else if (message instanceof GossipMessage.Compare compare) {
            compare.sums().forEach(out::int64);
        } else if (message instanceof GossipMessage.CompareReply reply) {
            out.int64(reply.buckets());
        } else {
            claims(out, message.claims());
        }
    }

    private static int type(GossipMessage message) {
        return 1 + TYPES.indexOf(message.getClass());
    }

    private static GossipMessage message(WireReader in) {
        int type = in.u8();
        MemberInfo sender = member(in);
        if (Claim.isAccusation(sender.state())) {
            throw new MalformedMessageException("a sender cannot call itself " + sender.state());
        }
        return switch (type) {
            case 1 -> new GossipMessage.Ping(sender, in.int64(), in.node(), claims(in));
            case 2 -> new GossipMessage.Ack(sender, in.int64(), in.node(), claims(in));
            case 3 ->
                new GossipMessage.PingRequest(
                        sender,
                        in.int64(),
                        in.node(),
                        address(in),
                        bounded("waitMillis", in.uint(), MAX_WAIT_MILLIS),
                        claims(in));
            case 4 -> new GossipMessage.Nack(sender, in.int64(), in.node());
            case 5 -> new GossipMessage.Gossip(sender, claims(in));
            case 6 -> new GossipMessage.Sync(sender, in.int64(), claims(in));
            case 7 -> new GossipMessage.SyncReply(sender, claims(in));
            case 8 -> new GossipMessage.Hello(sender, card(in));
            case 9 -> new GossipMessage.HelloReply(sender, card(in));
            case 10 -> new GossipMessage.Compare(sender, sums(in));
            case 11 -> new GossipMessage.CompareReply(sender, in.int64());
            default -> throw new MalformedMessageException("there is no gossip message of type " + type);
        };
    }

    private static List<Long> sums(WireReader in) {
        List<Long> sums = new ArrayList<>(MemberDigest.BUCKETS);
        for (int bucket = 0; bucket < MemberDigest.BUCKETS; bucket++) {
            sums.add(in.int64());
        }
        return List.copyOf(sums);
    }

    private static void claims(WireWriter out, List<Claim> claims) {
        out.list(claims, GossipCodec::claim);
    }

    private static List<Claim> claims(WireReader in) {
        return List.copyOf(in.list(GossipCodec::claim));
    }

    private static void claim(WireWriter out, Claim claim) {
        member(out, claim.member());
        if (claim.isAccusation()) {
            out.node(claim.by());
        }
        if (claim.member().state() == MemberState.DEAD) {
            out.uint(claim.ageMinutes());
        }
    }

    private static Claim claim(WireReader in) {
        MemberInfo member = member(in);
        if (!Claim.isAccusation(member.state())) {
            return Claim.of(member);
        }
        NodeId by = in.node();
        boolean dead = member.state() == MemberState.DEAD;
        return new Claim(member, by, dead ? bounded("ageMinutes", in.uint(), MAX_AGE_MINUTES) : 0);
    }

    private static void member(WireWriter out, MemberInfo member) {
        out.node(member.id()).text(member.label()).text(member.zone()).u8(member.weight());
        out.address(member.address()).int64(member.incarnation());
        out.u8(number(member.state()));
    }

    private static MemberInfo member(WireReader in) {
        MemberInfo member =
                new MemberInfo(in.node(), in.text(), in.text(), in.u8(), address(in), in.int64(), state(in));
        try {
            check(member);
        } catch (IllegalArgumentException refused) {
            throw new MalformedMessageException(String.valueOf(refused.getMessage()));
        }
        return member;
    }

    static int number(MemberState state) {
        return STATES.indexOf(state);
    }

    private static MemberState state(WireReader in) {
        return STATES.get(bounded("state", in.u8(), STATES.size() - 1));
    }

    private static NodeAddress address(WireReader in) {
        NodeAddress address = in.address();
        try {
            check(address);
        } catch (IllegalArgumentException refused) {
            throw new MalformedMessageException(String.valueOf(refused.getMessage()));
        }
        return address;
    }

    /** Throws IllegalArgumentException for a value that no node would accept. Checked before sending and after receiving. */
    static void check(MemberInfo member) {
        if (!LABEL.matcher(member.label()).matches()) {
            throw new IllegalArgumentException("a label of " + member.label().length()
                    + " characters is not 1 to 63 letters, digits, '.', '_' or '-'");
        }
        if (member.zone().length() > MAX_ZONE_CHARACTERS
                || member.zone().chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("a zone has at most " + MAX_ZONE_CHARACTERS
                    + " printable characters, not " + member.zone().length());
        }
        if (member.weight() < 0 || member.weight() > MAX_WEIGHT) {
            throw new IllegalArgumentException("weight is " + member.weight() + ", allowed are 0 to " + MAX_WEIGHT);
        }
        if (member.incarnation() < 0 || member.incarnation() > MAX_INCARNATION) {
            throw new IllegalArgumentException(
                    "incarnation is " + member.incarnation() + ", allowed are 0 to " + MAX_INCARNATION);
        }
        check(member.address());
    }

    private static void check(NodeAddress address) {
        if (address.gossipPort() == 0) {
            throw new IllegalArgumentException("a member needs a gossip port, " + address + " has none");
        }
        if (address.host().getBytes(StandardCharsets.UTF_8).length > MAX_HOST_BYTES
                || address.host().chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("a host name has at most " + MAX_HOST_BYTES + " printable bytes");
        }
    }

    private static void card(WireWriter out, ClusterCard card) {
        out.optional(card.clusterId(), WireWriter::uuid);
        out.uint(card.members()).bool(card.hasData()).uint(card.replicationFactor());
        // Earlier versions know no founder. They understand the cards of nodes in a cluster, which have none.
        card.founder().ifPresent(out::node);
    }

    private static ClusterCard card(WireReader in) {
        return new ClusterCard(
                in.optional(WireReader::uuid),
                in.uint(),
                in.bool(),
                in.uint(),
                in.remaining() > 0 ? Optional.of(in.node()) : Optional.empty());
    }

    private static int bounded(String name, int value, int most) {
        if (value > most) {
            throw new MalformedMessageException(name + " is " + value + ", at most " + most + " is allowed");
        }
        return value;
    }
}
