/**
 * Declares the settings of a node. The builder, the variables and flags of {@code kepler node}, the properties of Spring and the
 * reference page all get them from {@link Settings}.
 *
 * <p>This package is no API, and may change in any release. The module exports it only to the other modules of KeplerFS.
 */
@NullMarked
package io.keplerfs.settings;

import org.jspecify.annotations.NullMarked;
