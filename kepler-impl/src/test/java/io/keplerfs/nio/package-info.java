/** Tests of the file system of kepler-api. They are in this module because they need a node. */
@NullMarked
package io.keplerfs.nio;

import org.jspecify.annotations.NullMarked;
