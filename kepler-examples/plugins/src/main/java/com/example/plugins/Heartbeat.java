package com.example.plugins;

import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;

/**
 * What a node writes into the registry. The fields have names, so that a later version of this plug-in can add some.
 *
 * @param count rises with each heartbeat. Readers watch it change, so no clocks are compared
 */
record Heartbeat(MemberInfo member, ClusterCard card, long count) {
    String encode() throws IOException {
        Properties fields = new Properties();
        fields.setProperty("id", member.id().toString());
        fields.setProperty("label", member.label());
        fields.setProperty("zone", member.zone());
        fields.setProperty("weight", "" + member.weight());
        fields.setProperty("host", member.address().host());
        fields.setProperty("httpPort", "" + member.address().httpPort());
        fields.setProperty("gossipPort", "" + member.address().gossipPort());
        fields.setProperty("transferPort", "" + member.address().transferPort());

        fields.setProperty("incarnation", "" + member.incarnation());
        fields.setProperty("state", member.state().name());
        card.clusterId().ifPresent(id -> fields.setProperty("cluster", id.toString()));
        fields.setProperty("members", "" + card.members());
        fields.setProperty("hasData", "" + card.hasData());
        fields.setProperty("replicationFactor", "" + card.replicationFactor());
        card.founder().ifPresent(id -> fields.setProperty("founder", id.toString()));
        fields.setProperty("count", "" + count);
        StringWriter text = new StringWriter();
        fields.store(text, null);
        return text.toString();
    }

    /** Empty for a text that is no heartbeat, so that one bad row does not stop the others. */
    static Optional<Heartbeat> decode(String text) {
        try {
            Properties fields = new Properties();
            fields.load(new StringReader(text));
            NodeAddress address = new NodeAddress(
                    fields.getProperty("host", ""),
                    number(fields, "httpPort"),
                    number(fields, "gossipPort"),
                    number(fields, "transferPort"));
            MemberInfo member = new MemberInfo(
                    NodeId.parse(fields.getProperty("id", "")),
                    fields.getProperty("label", ""),
                    fields.getProperty("zone", ""),
                    number(fields, "weight"),
                    address,
                    Long.parseLong(fields.getProperty("incarnation", "")),
                    MemberState.valueOf(fields.getProperty("state", "")));
            ClusterCard card = new ClusterCard(
                    Optional.ofNullable(fields.getProperty("cluster")).map(UUID::fromString),
                    number(fields, "members"),
                    Boolean.parseBoolean(fields.getProperty("hasData")),
                    number(fields, "replicationFactor"),
                    Optional.ofNullable(fields.getProperty("founder")).map(NodeId::parse));
            return Optional.of(new Heartbeat(member, card, Long.parseLong(fields.getProperty("count", ""))));
        } catch (IOException | IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    private static int number(Properties fields, String name) {
        return Integer.parseInt(fields.getProperty(name, ""));
    }
}
