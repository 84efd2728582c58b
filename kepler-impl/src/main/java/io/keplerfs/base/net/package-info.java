/**
 * Reads and makes the keys and certificates for TLS, with the JDK alone. {@link Lobby} holds new connections of the gossip and
 * transfer ports without a thread, until their first bytes show who is calling.
 *
 * <pre>
 * CertificateFiles (follows changes) → TlsIdentity (what one end shows and accepts) → Authorities
 * ThrowawayIdentity (for nodes without files)
 * Pem, Der (formats)
 * </pre>
 */
@NullMarked
package io.keplerfs.base.net;

import org.jspecify.annotations.NullMarked;
