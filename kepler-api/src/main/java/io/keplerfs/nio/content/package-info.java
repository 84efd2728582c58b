/**
 * Reads and changes the bytes of one file. A {@code VersionReader} reads a stored version. A {@code Draft} collects changes to it, and an
 * {@code Assembly} stores them together with the ranges that stay. {@code Appends} adds bytes to whichever version is current. It knows
 * keys, and no paths.
 *
 * <p>This package is no API, and the module does not export it.
 *
 * <p>A large file that is written from start to end is sent as a multipart upload. A pipe would hold a thread, and a
 * temporary file would need as much disk as the file. But nobody can read or change the parts of an upload. So changes
 * at other positions go to a local temporary file once they exceed the memory of a channel ({@code LocalBlocks}).
 */
@NullMarked
package io.keplerfs.nio.content;

import org.jspecify.annotations.NullMarked;
