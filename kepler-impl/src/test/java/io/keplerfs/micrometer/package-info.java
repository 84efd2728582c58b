/** Tests of the meters, with the registry for Prometheus. */
@NullMarked
package io.keplerfs.micrometer;

import org.jspecify.annotations.NullMarked;
