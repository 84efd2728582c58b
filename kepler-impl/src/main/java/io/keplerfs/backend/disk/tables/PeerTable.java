package io.keplerfs.backend.disk.tables;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import java.sql.SQLException;
import java.util.List;

/** Keeps the last known members in the table {@code peers}. */
interface PeerTable extends SqlTable {
    String COLUMNS = "id, label, zone, weight, addr, http_port, gossip_port, transfer_port, incarnation, status";

    @Override
    default List<MemberInfo> peers() {
        return sql().list("SELECT " + COLUMNS + " FROM peers ORDER BY id", PeerTable::fromRow);
    }

    @Override
    default void putPeer(MemberInfo peer) {
        NodeAddress address = peer.address();
        sql().update(
                        "INSERT OR REPLACE INTO peers(" + COLUMNS
                                + ", last_seen) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                        peer.id(),
                        peer.label(),
                        peer.zone(),
                        peer.weight(),
                        address.host(),
                        address.httpPort(),
                        address.gossipPort(),
                        address.transferPort(),
                        peer.incarnation(),
                        peer.state(),
                        nowMillis());
    }

    private static MemberInfo fromRow(SqlRow row) throws SQLException {
        NodeAddress address = new NodeAddress(row.text(5), row.int32(6), row.int32(7), row.int32(8));
        return new MemberInfo(
                row.node(1),
                row.text(2),
                row.text(3),
                row.int32(4),
                address,
                row.int64(9),
                row.constant(10, MemberState.class));
    }
}
