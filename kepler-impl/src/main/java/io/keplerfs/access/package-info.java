/**
 * Finds out who is calling. It knows nothing of HTTP, and docs/operating/security.md has the rules.
 *
 * <pre>
 * key or {@link SignedLink} → {@link Authenticator} → {@link Caller} with its rights
 * registers $keys → {@link StoredKey} → {@link KeyTable} → {@link KeyCache} → Authenticator, {@link Users}
 * </pre>
 *
 * <p>Access keys decide, and addresses never do. Behind a proxy, every call may come from loopback. Each node keeps all
 * access keys in memory, but none over a restart, or it could accept keys that were revoked long ago. If it cannot look
 * a key up for lack of a majority, it answers 503, because 401 would make a good client give up. A client sends the key
 * in {@code admin.key} only to its node's port, because any other server could name that file in a 401 to get the key.
 */
@NullMarked
package io.keplerfs.access;

import org.jspecify.annotations.NullMarked;
