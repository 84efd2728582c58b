/** Connects the backup of the settings to a node: to its calls, its health and its stop. The work at the target is in {@code backup.cluster}. */
@NullMarked
package io.keplerfs.node.backup;

import org.jspecify.annotations.NullMarked;
