/** Tells step by step how a simulated cluster recovers from lost, damaged and copied disks. */
@NullMarked
package io.keplerfs.sim.recovery;

import org.jspecify.annotations.NullMarked;
