/** Writes the configuration of a cluster to an encrypted file, and applies it. It runs in the operator's process. */
@NullMarked
package io.keplerfs.follow.config;

import org.jspecify.annotations.NullMarked;
