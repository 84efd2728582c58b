/**
 * Runs the manifests of the album without Kubernetes. {@code Manifest} reads one, {@code Controller} starts and replaces its {@code
 * Pod}s on a {@code PodNetwork}, and {@code Visitor} uses the album meanwhile.
 */
@NullMarked
package io.keplerfs.examples.web.kubernetes;

import org.jspecify.annotations.NullMarked;
