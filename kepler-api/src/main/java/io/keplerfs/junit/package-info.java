/**
 * Real nodes in memory for the tests of an application, with JUnit 5.12 or later.
 *
 * <p>Start with {@link io.keplerfs.junit.KeplerTest}. {@link io.keplerfs.junit.KeplerBucket} injects a bucket, and
 * {@link io.keplerfs.junit.KeplerTestCluster} makes nodes fail. That class also works without JUnit.
 */
@NullMarked
package io.keplerfs.junit;

import org.jspecify.annotations.NullMarked;
