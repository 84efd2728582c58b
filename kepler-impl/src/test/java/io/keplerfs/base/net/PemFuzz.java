package io.keplerfs.base.net;

import static io.keplerfs.fuzz.Parsers.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Shorts;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** Takes the input for a PEM file. Base64 would hide its mutations, so it is also tried as the bytes of a certificate and of a key. */
public final class PemFuzz {
    private static final Path FILE = Jimfs.newFileSystem(Configuration.unix()).getPath("/tls.pem");
    private static final String CERTIFICATE = "CERTIFICATE";

    private PemFuzz() {}

    public static void check(byte[] input) {
        read(input);
        if (input.length > Short.BYTES) {
            int keyAt =
                    Math.min(input.length, Short.BYTES + ByteBuffer.wrap(input).getChar());
            String certificate = block(CERTIFICATE, Arrays.copyOfRange(input, Short.BYTES, keyAt));
            for (String label : List.of("PRIVATE KEY", "EC PRIVATE KEY")) {
                read((certificate + block(label, Arrays.copyOfRange(input, keyAt, input.length))).getBytes(UTF_8));
            }
        }
    }

    /** Returns whether the file has a certificate and its key. */
    @CanIgnoreReturnValue
    private static boolean read(byte[] content) {
        try {
            Pem pem = Pem.read(Files.write(FILE, content));
            X509Certificate first = pem.certificates().get(0);
            require(Pem.certificate(first.getEncoded()).equals(first), "a certificate reads back");
            PrivateKey key = pem.keyOf(first);
            require(
                    key.getAlgorithm().equals(first.getPublicKey().getAlgorithm()),
                    "a key is of the kind of its certificate");
            return true;
        } catch (IOException refused) {
            require(String.valueOf(refused.getMessage()).contains(FILE.toString()), "a refusal names the file");
            return false;
        } catch (CertificateException unexpected) {
            throw new AssertionError("a certificate reads back", unexpected);
        }
    }

    private static String block(String label, byte[] der) {
        return "-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder().encodeToString(der) + "\n-----END " + label
                + "-----\n";
    }

    public static List<byte[]> seeds() {
        try {
            // The same random numbers give the identity this key.
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), fixedRandom());
            byte[] key = generator.generateKeyPair().getPrivate().getEncoded();
            byte[] certificate =
                    ThrowawayIdentity.create(fixedRandom()).certificate().getEncoded();
            String file = "a comment\n" + block(CERTIFICATE, certificate) + block("PRIVATE KEY", key);
            require(read(file.getBytes(UTF_8)), "the key of the seeds belongs to their certificate");
            byte[] both = Bytes.concat(Shorts.toByteArray((short) certificate.length), certificate, key);
            return List.of(
                    file.getBytes(UTF_8),
                    ("\ufeff" + file).getBytes(UTF_8),
                    file.replace("PRIVATE", "ENCRYPTED PRIVATE").getBytes(UTF_8),
                    both);
        } catch (GeneralSecurityException notThisJvm) {
            throw new IllegalStateException(notThisJvm);
        }
    }

    private static SecureRandom fixedRandom() throws GeneralSecurityException {
        SecureRandom random = SecureRandom.getInstance("SHA1PRNG");
        random.setSeed(1);
        return random;
    }
}
