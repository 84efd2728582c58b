package io.keplerfs.base.net;

import io.keplerfs.text.PathText;
import io.keplerfs.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The content of a PEM file (RFC 7468). One file may hold certificates and a key. Each error names the file. */
record Pem(Path file, String text) {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

    static Pem read(Path file) throws IOException {
        String text;
        try {
            text = TextFile.read(file);
        } catch (IOException failed) {
            if (PathText.mayBeSecret(file.toString())) {
                throw new IOException(
                        "the path of a PEM file is needed, but the value names no file and looks like a key or a certificate");
            }
            throw new IOException("cannot read " + file + " (" + failed + ")", failed);
        }
        if (text.lastIndexOf("-----BEGIN") > text.lastIndexOf("-----END")) {
            throw new IOException(file + " ends in the middle of a PEM block");
        }
        return new Pem(file, text);
    }

    /** Returns one certificate or more, in the order of the file. */
    List<X509Certificate> certificates() throws IOException {
        List<X509Certificate> found = new ArrayList<>();
        try {
            for (Matcher block = BLOCK.matcher(text); block.find(); ) {
                if (block.group(1).equals("CERTIFICATE")) {
                    found.add(certificate(Base64.getMimeDecoder().decode(block.group(2))));
                }
            }
        } catch (CertificateException | IllegalArgumentException damaged) {
            throw new IOException(file + " holds a damaged certificate (" + damaged.getMessage() + ")", damaged);
        }
        if (found.isEmpty()) {
            throw new IOException(file + " holds no certificate. It needs a line -----BEGIN CERTIFICATE-----");
        }
        return found;
    }

    static X509Certificate certificate(byte[] der) throws CertificateException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
    }

    /** Returns the first private key, which must belong to the certificate. */
    PrivateKey keyOf(X509Certificate certificate) throws IOException {
        Matcher block = keyBlock();
        String mismatch = "the key in " + file + " does not belong to the certificate of "
                + certificate.getSubjectX500Principal();
        try {
            byte[] der = Base64.getMimeDecoder().decode(block.group(2));
            PrivateKey key = KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(
                            block.group(1).equals("PRIVATE KEY") ? der : pkcs8(der, certificate)));
            if (!belongTogether(key, certificate)) {
                throw new IOException(mismatch);
            }
            return key;
        } catch (GeneralSecurityException | IllegalArgumentException unusable) {
            throw new IOException(mismatch + ", or is damaged (" + unusable.getMessage() + ")", unusable);
        }
    }

    private Matcher keyBlock() throws IOException {
        for (Matcher block = BLOCK.matcher(text); block.find(); ) {
            if (block.group(1).startsWith("ENCRYPTED") || block.group(2).contains(",ENCRYPTED")) {
                throw new IOException("the key in " + file + " has a passphrase. Remove it with openssl pkey");
            }
            if (block.group(1).endsWith("PRIVATE KEY")) {
                return block;
            }
        }
        throw new IOException(file + " holds no key. It needs a line such as -----BEGIN PRIVATE KEY-----");
    }

    /** PKCS#8 is the RSA or EC form behind the name of its algorithm (RFC 5208). The public key begins with the same name. */
    private static byte[] pkcs8(byte[] key, X509Certificate certificate) {
        return Der.value(
                Der.SEQUENCE,
                Der.value(Der.INTEGER, new byte[] {0}),
                Der.firstOf(certificate.getPublicKey().getEncoded()),
                Der.value(Der.OCTET_STRING, key));
    }

    private static boolean belongTogether(PrivateKey key, X509Certificate certificate) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(
                switch (key.getAlgorithm()) {
                    case "RSA", "RSASSA-PSS" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> key.getAlgorithm();
                });
        signature.initSign(key);
        signature.update(certificate.getEncoded());
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        signature.update(certificate.getEncoded());
        return signature.verify(signed);
    }

    /** Omits the text, which may hold a key. */
    @Override
    public String toString() {
        return file.toString();
    }
}
