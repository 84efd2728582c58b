/**
 * Runs the manifests of KeplerFS without containers. A {@code Workload} applies one to the real {@code ControlPlane}, {@code Kubelet}
 * runs its {@code Pod}s as processes on a {@code PodNetwork}, and a {@code Visitor} stores and reads pictures meanwhile.
 */
@NullMarked
package io.keplerfs.examples.web.kubernetes;

import org.jspecify.annotations.NullMarked;
