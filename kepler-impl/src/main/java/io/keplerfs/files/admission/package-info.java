/** Decides when a call may start, and how much memory it may hold. {@code NodeBudget} has the table of all limits. */
@NullMarked
package io.keplerfs.files.admission;

import org.jspecify.annotations.NullMarked;
