/** Derives the queries of sweeps from the mapping of Hibernate 6.6 or 7. This package is not exported, and is no API. */
@NullMarked
package io.keplerfs.spring.mapping;

import org.jspecify.annotations.NullMarked;
