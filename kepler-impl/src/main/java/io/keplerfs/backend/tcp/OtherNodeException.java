package io.keplerfs.backend.tcp;

import io.keplerfs.values.NodeId;
import java.io.IOException;

/** Says that another node than the called one answers at its address. The called one has moved, or was replaced. */
final class OtherNodeException extends IOException {
    OtherNodeException(NodeId answering) {
        super("node " + answering + " answers there");
    }
}
