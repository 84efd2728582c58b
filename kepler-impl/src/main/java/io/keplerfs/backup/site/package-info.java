/** Describes what a target stores for one bucket: the {@link io.keplerfs.backup.site.Site}, its names, and the formats of a copy. */
@NullMarked
package io.keplerfs.backup.site;

import org.jspecify.annotations.NullMarked;
