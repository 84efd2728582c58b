/** Tests of {@code io.keplerfs.junit}. They are in this module because they need real nodes, and use that package as applications do. */
@NullMarked
package io.keplerfs.testcluster;

import org.jspecify.annotations.NullMarked;
