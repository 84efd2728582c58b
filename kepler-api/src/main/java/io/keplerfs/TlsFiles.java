package io.keplerfs;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The PEM files of one TLS port. A node reads them again within a second of a change.
 *
 * @param certificate the certificate of the node, followed by those of intermediate authorities
 * @param key its private key without a passphrase, as PKCS#8 or in the RSA or EC form of OpenSSL
 * @param authorities certificates of the authorities that vouch for other nodes. Empty for the HTTP gateway
 */
public record TlsFiles(Path certificate, Path key, Optional<Path> authorities) {}
