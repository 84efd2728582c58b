/**
 * Writes the configuration of a cluster to an encrypted file, and applies it. It runs in the operator's process.
 *
 * <p>The backup of the configuration is encrypted as a whole. Policies and notes can hold secrets too, and whoever
 * could edit the file could give themselves a key. It has a passphrase of its own, because the cluster secret rotates
 * and may be lost with the site. The price is that nobody can edit the file, or compare two of them with {@code diff}.
 */
@NullMarked
package io.keplerfs.backup.config;

import org.jspecify.annotations.NullMarked;
