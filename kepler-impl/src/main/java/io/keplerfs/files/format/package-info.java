/** What the registers of files and buckets hold, byte by byte. */
@NullMarked
package io.keplerfs.files.format;

import org.jspecify.annotations.NullMarked;
