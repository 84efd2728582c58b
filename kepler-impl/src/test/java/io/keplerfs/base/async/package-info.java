@NullMarked
package io.keplerfs.base.async;

import org.jspecify.annotations.NullMarked;
