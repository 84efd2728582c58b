/**
 * Checks a manual against today's code. {@link io.keplerfs.manual.Manual} reads today's pages or those of the last release.
 * {@code Samples} compiles and runs their Java samples, each on a {@link io.keplerfs.manual.Stage} with its {@code Script}.
 * {@code ManualNames} and {@code ProductNames} collect the names outside Java.
 */
package io.keplerfs.manual;
