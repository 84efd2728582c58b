/** Shows the sweeps of uploads to the health indicator, the actuator and Micrometer. This package is not exported, and is no API. */
@NullMarked
package io.keplerfs.spring.sweeps;

import org.jspecify.annotations.NullMarked;
