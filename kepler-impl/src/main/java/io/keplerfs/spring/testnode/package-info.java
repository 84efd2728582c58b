/** Gives a Spring test a node of its own. This package is not exported, and is no API. */
@NullMarked
package io.keplerfs.spring.testnode;

import org.jspecify.annotations.NullMarked;
