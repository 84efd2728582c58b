package io.keplerfs.gateway.s3.encryption;

import io.keplerfs.Notes;
import io.keplerfs.base.encryption.DataKey;
import io.keplerfs.base.encryption.Keystream;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.encryption.WrappingKey;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.protocol.ObjectNote;
import io.netty.handler.codec.http.HttpHeaders;
import java.io.InputStream;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Turns the content of one object into what the store keeps. A {@link io.keplerfs.base.encryption.DecryptedSnapshot} turns it back.
 * It holds the object's key in the clear, and lives for one
 * request. The default methods are those of an object that is not encrypted.
 *
 * <p>A salt tells the parts of an object apart. The object as a whole has the salt {@link #WHOLE}.
 */
public sealed interface Encryption {

    String WHOLE = "";

    default byte[] encrypt(byte[] content, String salt) {
        return content;
    }

    default InputStream encrypt(InputStream content, String salt) {
        return content;
    }

    default String etag(String md5) {
        return md5;
    }

    /** Returns the checksum as it is stored. In the clear, it would let anybody test guesses about an encrypted content. */
    default Checksum conceal(Checksum checksum, String salt) {
        return checksum;
    }

    /** Undoes {@link #conceal}. */
    default Checksum reveal(Checksum stored, String salt) {
        return conceal(stored, salt);
    }

    /** Adds the wrapped key. */
    default Notes addTo(Notes notes) {
        return notes;
    }

    /** Adds the headers that every answer about the object has. */
    default void describe(HttpHeaders answer) {}

    /** Returns the encryption under which a copy can share the stored bytes and the ETag of its source. Empty if there is none. */
    Optional<Encryption> sharing(Encryption source);

    /** Notes the checksum of the whole object, if it has one. */
    default Notes addChecksumTo(Notes notes, Optional<Checksum> checksum) {
        return checksum.map(plain ->
                        ObjectNote.CHECKSUM.set(notes, conceal(plain, WHOLE).toString()))
                .orElse(notes);
    }

    /** The checksum of the whole object, if it has one. */
    default Optional<Checksum> checksumIn(Notes notes) {
        return ObjectNote.CHECKSUM.in(notes).map(stored -> reveal(Checksum.parse(stored), WHOLE));
    }

    /** Stores the content as it is. */
    record None() implements Encryption {
        @Override
        public Optional<Encryption> sharing(Encryption source) {
            return source instanceof None ? Optional.of(this) : Optional.empty();
        }
    }

    /** Is encrypted with a key of the client that the request does not bring. It suffices to join parts, and shows no checksum. */
    record Locked() implements Encryption {
        @Override
        public byte[] encrypt(byte[] content, String salt) {
            throw lacksKey();
        }

        @Override
        public InputStream encrypt(InputStream content, String salt) {
            throw lacksKey();
        }

        @Override
        public Checksum conceal(Checksum checksum, String salt) {
            throw lacksKey();
        }

        @Override
        public Optional<Checksum> checksumIn(Notes notes) {
            return Optional.empty();
        }

        @Override
        public Optional<Encryption> sharing(Encryption source) {
            return Optional.empty();
        }

        private static IllegalStateException lacksKey() {
            return new IllegalStateException("the request has no key of the client");
        }
    }

    /** Stores the content under AES-256 in counter mode, which keeps its length and lets a read begin anywhere. */
    record Aes(WrappingKey wrapping, DataKey key) implements Encryption {
        @Override
        public byte[] encrypt(byte[] content, String salt) {
            return keystream(salt).apply(content);
        }

        @Override
        public InputStream encrypt(InputStream content, String salt) {
            return keystream(salt).apply(content);
        }

        private Keystream keystream(String salt) {
            return Keystream.of(key, salt);
        }

        @Override
        public String etag(String md5) {
            return showsMd5() ? md5 : HexFormat.of().formatHex(key.derive("etag " + md5), 0, md5.length() / 2);
        }

        /** Clients compare the ETag of SSE-S3 with their own MD5. They know that the other kinds have none. */
        private boolean showsMd5() {
            return wrapping.kind() == WrappingKey.Kind.S3;
        }

        @Override
        public Checksum conceal(Checksum checksum, String salt) {
            String value = checksum.value();
            int end = checksum.type() == Checksum.Type.COMPOSITE ? value.indexOf('-') : value.length();
            byte[] bytes =
                    keystream("checksum " + salt).apply(Base64.getDecoder().decode(value.substring(0, end)));
            return new Checksum(checksum.algorithm(), Base64.getEncoder().encodeToString(bytes) + value.substring(end));
        }

        @Override
        public Notes addTo(Notes notes) {
            return WrappedKey.of(key, wrapping).addTo(notes);
        }

        @Override
        public void describe(HttpHeaders answer) {
            EncryptionHeaders.describe(wrapping, answer);
        }

        /** The copy has the same content as its source. So it may have the same data key, wrapped by its own key. */
        @Override
        public Optional<Encryption> sharing(Encryption source) {
            return source instanceof Aes other && other.showsMd5() == showsMd5()
                    ? Optional.of(new Aes(wrapping, other.key))
                    : Optional.empty();
        }
    }
}
