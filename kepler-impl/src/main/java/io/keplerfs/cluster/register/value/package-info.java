/** What a register holds, and what a change makes of it. */
@NullMarked
package io.keplerfs.cluster.register.value;

import org.jspecify.annotations.NullMarked;
