/** Tests of the outbox, which need a node. */
@NullMarked
package io.keplerfs.jdbc;

import org.jspecify.annotations.NullMarked;
