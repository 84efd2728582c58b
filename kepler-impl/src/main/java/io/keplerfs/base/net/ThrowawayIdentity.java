package io.keplerfs.base.net;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.HexFormat;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;

/**
 * Makes a P-256 key and a self-signed certificate that exist only in memory. Such an identity accepts every certificate. So its
 * user must find out in another way whose certificate it has seen.
 */
public final class ThrowawayIdentity {
    /** 1.2.840.10045.4.3.2 (RFC 5758). */
    private static final byte[] ECDSA_WITH_SHA256 =
            Der.value(Der.SEQUENCE, Der.value(Der.OBJECT_ID, HexFormat.of().parseHex("2a8648ce3d040302")));

    private ThrowawayIdentity() {}

    public static TlsIdentity create(SecureRandom random) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), random);
            KeyPair pair = generator.generateKeyPair();
            return new TlsIdentity(pair.getPrivate(), List.of(selfSigned(pair)), new AnyCertificate());
        } catch (GeneralSecurityException | IOException notThisJvm) {
            throw new IllegalStateException(
                    "this JVM cannot make a P-256 certificate. It needs the module jdk.crypto.ec", notThisJvm);
        }
    }

    /** Encodes the fields of RFC 5280, section 4.1. The certificate is always valid, so that wrong clocks do not matter. */
    private static X509Certificate selfSigned(KeyPair pair) throws GeneralSecurityException {
        byte[] serial = Der.value(Der.INTEGER, new byte[] {1});
        byte[] name = new X500Principal("CN=keplerfs").getEncoded();
        byte[] validity = Der.value(
                Der.SEQUENCE,
                Der.value(Der.UTC_TIME, "700101000000Z".getBytes(StandardCharsets.US_ASCII)),
                Der.value(Der.GENERALIZED_TIME, "99991231235959Z".getBytes(StandardCharsets.US_ASCII)));
        byte[] fields = Der.value(
                Der.SEQUENCE,
                serial,
                ECDSA_WITH_SHA256,
                name,
                validity,
                name,
                pair.getPublic().getEncoded());
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(pair.getPrivate());
        signature.update(fields);
        return Pem.certificate(Der.value(
                Der.SEQUENCE, fields, ECDSA_WITH_SHA256, Der.value(Der.BIT_STRING, new byte[] {0}, signature.sign())));
    }

    /** TLS still checks that the other end has the key of its certificate. */
    private static final class AnyCertificate extends X509ExtendedTrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
