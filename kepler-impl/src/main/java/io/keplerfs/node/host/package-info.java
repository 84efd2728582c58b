/** What a node takes from the process and the machine that it runs in. */
@NullMarked
package io.keplerfs.node.host;

import org.jspecify.annotations.NullMarked;
