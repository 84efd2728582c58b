/**
 * The keys and the stored format of encrypted files, for the files of a node and for the S3 endpoint.
 *
 * <p>Each encrypted file has a <i>data key</i>, which is stored wrapped with one of the operator's keys. Nodes exchange
 * the fingerprints of those keys ({@code KeyComparison}), and {@code KeyAgreement} chooses one that the others have
 * too. Each write that stores a data key checks that, and one with chunks checks it again before its commit. A write
 * waits up to 2 s for a member whose keys are unknown.
 *
 * <p>A <i>rewrap</i> wraps all data keys with the current keys. It first makes all nodes reload their keys, and tells
 * them that the current ones are in use. From then on no node falls back on an old key, and each reports its unfinished
 * writes that use one. So a pass that then finds no old key proves that none is needed, unless a restore brings one
 * back.
 *
 * <p>Encryption keys do not derive from the cluster secret, because its rotation would lose objects.
 */
@NullMarked
package io.keplerfs.base.encryption;

import org.jspecify.annotations.NullMarked;
