/** The tables of meta.db, their schema, and the statements that read and change them. */
@NullMarked
package io.keplerfs.backend.disk.tables;

import org.jspecify.annotations.NullMarked;
