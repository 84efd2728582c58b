/** Tells step by step how calls and background jobs of simulated nodes meet each other, late news and wrong clocks. */
@NullMarked
package io.keplerfs.sim.features;

import org.jspecify.annotations.NullMarked;
