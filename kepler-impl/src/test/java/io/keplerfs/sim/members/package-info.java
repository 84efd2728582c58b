/** Tells step by step how simulated nodes join, drain, merge and are updated, and what their reports say meanwhile. */
@NullMarked
package io.keplerfs.sim.members;

import org.jspecify.annotations.NullMarked;
