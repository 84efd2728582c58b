package io.keplerfs.cluster.register.value;

import io.keplerfs.spi.Ballot;
import io.keplerfs.values.NodeId;
import java.util.List;

/**
 * The newest value that a majority of the owners has, or a newer one.
 *
 * @param value {@link RegisterValue#NONE} if the register was never written
 * @param ballot the ballot under which the value is accepted
 * @param behind owners that reported an older value and may need repair
 */
public record ReadResult(RegisterValue value, Ballot ballot, List<NodeId> behind) {}
