package io.keplerfs.cluster.replication;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Pin;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Asks an owner to store a chunk and to pass it on.
 *
 * <pre>
 * chain    u8 kind | chunk | pin | node coordinator | long number | list of node behind | crc  body: the bytes  -> nothing
 * receipt  u8 kind | uuid upload | long number | the answer to a put, see {@link ChunkMessages}                 -> nothing
 * </pre>
 *
 * @param chunk has the CRC of the coordinator, which each owner passes on as it came
 * @param number of this chain among those that the coordinator has begun since its start
 * @param behind the owners that follow the receiver, in their order
 */
record ChainRequest(HashedChunk chunk, Pin pin, NodeId coordinator, long number, List<NodeId> behind) {
    /** Each node waits this much longer than the next one. So a silent owner costs only the connection that leads to it. */
    private static final Duration SILENCE_PER_HOP = Duration.ofSeconds(1);

    /** Tells the coordinator to which chain a receipt belongs. It never repeats, because no upload outlives its coordinator's run. */
    record Ticket(VersionId upload, long number) {
        static Ticket read(WireReader in) {
            return new Ticket(in.version(), in.int64());
        }

        void write(WireWriter out) {
            out.version(upload).int64(number);
        }
    }

    static ChainRequest read(WireReader in) {
        ChunkId id = in.chunk();
        Pin pin = in.pin();
        NodeId coordinator = in.node();
        long number = in.int64();
        List<NodeId> behind = in.list(WireReader::node);
        return new ChainRequest(HashedChunk.readCrc(id, in), pin, coordinator, number, behind);
    }

    void write(WireWriter out) {
        out.chunk(chunk.id()).pin(pin).node(coordinator).int64(number).list(behind, WireWriter::node);
        chunk.writeCrc(out);
    }

    Ticket ticket() {
        return new Ticket(pin.upload(), number);
    }

    /** Sends the chunk to the first owner behind this node. The bytes are read until the call has ended. */
    CompletableFuture<Message> passOn(Rpc rpc, ByteBuffer bytes) {
        List<NodeId> rest = behind.subList(1, behind.size());
        WireWriter head = MessageKind.CHUNK_CHAIN.request();
        new ChainRequest(chunk, pin, coordinator, number, rest).write(head);
        Duration silence = ChunkClient.BULK_SILENCE.plus(SILENCE_PER_HOP.multipliedBy(rest.size()));
        return rpc.call(behind.get(0), Lane.BULK, new Message(head.toBuffer(), bytes.duplicate()), silence);
    }
}
