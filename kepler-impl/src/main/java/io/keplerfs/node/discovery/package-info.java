/** Decides how a node finds or founds its cluster, and what a registry of seeds remembers of earlier ones. */
@NullMarked
package io.keplerfs.node.discovery;

import org.jspecify.annotations.NullMarked;
