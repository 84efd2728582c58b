/**
 * Reads and makes the keys and certificates for TLS, with the JDK alone.
 *
 * <pre>
 * CertificateFiles (follows changes) → TlsIdentity (what one end shows and accepts) → Authorities
 * ThrowawayIdentity (for nodes without files)
 * Pem, Der (formats)
 * </pre>
 */
@NullMarked
package io.keplerfs.tls;

import org.jspecify.annotations.NullMarked;
