@NullMarked
package io.keplerfs.loop;

import org.jspecify.annotations.NullMarked;
