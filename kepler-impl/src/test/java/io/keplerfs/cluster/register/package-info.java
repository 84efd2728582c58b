@NullMarked
package io.keplerfs.cluster.register;

import org.jspecify.annotations.NullMarked;
