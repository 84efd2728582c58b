package io.keplerfs.admin;

import io.keplerfs.text.Description;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;

/**
 * Tells which nodes store a chunk, and why they keep it or when they delete it.
 *
 * @param id the chunk
 * @param epoch number of the view that names the owners
 * @param settled false while ownership is moving. No chunk is deleted meanwhile
 * @param copies answer of each owner, and of each other member that knows the chunk
 */
public record ChunkReport(ChunkId id, long epoch, boolean settled, List<Copy> copies) {
    public ChunkReport {
        copies = List.copyOf(copies);
    }

    /**
     * The answer of one node.
     *
     * @param node the node
     * @param owner whether the node must store a copy
     * @param state state of its copy
     * @param why explanation for people: why the node keeps the copy, or what happens to it next and when at the earliest
     * @param references uploads that need the chunk, and uploads that needed it until lately
     */
    public record Copy(NodeId node, boolean owner, Copy.State state, String why, List<Need> references) {
        public Copy {
            references = List.copyOf(references);
        }

        /** The state of a copy. */
        public enum State {
            /** The copy is complete. */
            LIVE,
            /** The copy is in the trash and will be deleted. It becomes live again if a client reads it or stores it anew. */
            TRASH,
            /** The copy is damaged. The node keeps it aside and does not serve it. */
            QUARANTINE,
            /** The node has no copy. */
            NONE,
            /** The node did not answer. */
            UNKNOWN
        }
    }

    /**
     * A reference: the record that an upload needs the chunk.
     *
     * @param upload id of the upload, one attempt to store the chunks of a version. It is not the etag
     * @param bucket bucket of its file
     * @param key key of its file
     * @param state state of the upload as far as the node knows
     * @param since when the node recorded this state
     */
    public record Need(VersionId upload, String bucket, String key, Need.State state, Instant since) {
        /** The state of an upload. */
        public enum State {
            /** The upload is running, or the node does not know yet whether it was committed. */
            INTENT,
            /** The upload was committed. */
            REF,
            /**
             * The upload no longer needs the chunk. The node remembers this for a while, so that late messages change nothing.
             */
            DROPPED
        }
    }

    @Override
    public String toString() {
        return new Description("ChunkReport")
                .with("id", id)
                .with("epoch", epoch)
                .with("settled", settled)
                .with("copies", copies)
                .toString();
    }
}
