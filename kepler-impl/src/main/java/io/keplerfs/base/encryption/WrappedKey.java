package io.keplerfs.base.encryption;

import io.keplerfs.Notes;
import io.keplerfs.text.S3Notes;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A {@link DataKey} as the notes of its object keep it.
 *
 * <pre>
 * kind " " name " " base64 of the 40 wrapped bytes
 * </pre>
 *
 * @param name in the key file. Empty for a key of the client, and for SSE-S3 without a key file
 */
public record WrappedKey(WrappingKey.Kind kind, String name, String base64) {
    private static final Pattern TEXT = Pattern.compile("(S3|KMS|CUSTOMER) ([^ ]*) ([^ ]*)");
    private static final Pattern WELL_FORMED = Pattern.compile("(S3|KMS|CUSTOMER) [^ ]* [A-Za-z0-9+/]{54}==");

    public static WrappedKey of(DataKey key, WrappingKey wrapping) {
        String name = wrapping.kind() == WrappingKey.Kind.CUSTOMER ? "" : wrapping.name();
        return new WrappedKey(wrapping.kind(), name, Base64.getEncoder().encodeToString(key.wrap(wrapping.secret())));
    }

    /** Empty if the object is not encrypted. A writer of stored bytes can give the note any text, which then no key unwraps. */
    public static Optional<WrappedKey> in(Notes notes) {
        return Optional.ofNullable(notes.pairs().get(S3Notes.ENCRYPTION)).map(WrappedKey::parse);
    }

    /** Whether these notes have a data key in the form in which a node writes it. */
    public static boolean isWellFormedIn(Notes notes) {
        return WELL_FORMED
                .matcher(notes.pairs().getOrDefault(S3Notes.ENCRYPTION, ""))
                .matches();
    }

    /** Whether everybody can unwrap the data key in these notes, because a node without a key file has written it. */
    public static boolean isUnprotectedIn(Notes notes) {
        return in(notes)
                .filter(key -> key.kind == WrappingKey.Kind.S3 && key.name.isEmpty())
                .isPresent();
    }

    private static WrappedKey parse(String note) {
        Matcher fields = TEXT.matcher(note);
        return fields.matches()
                ? new WrappedKey(WrappingKey.Kind.valueOf(fields.group(1)), fields.group(2), fields.group(3))
                : new WrappedKey(WrappingKey.Kind.KMS, "", note);
    }

    public Notes addTo(Notes notes) {
        return notes.with(S3Notes.ENCRYPTION, kind + " " + name + " " + base64);
    }

    public boolean isOfCustomer() {
        return kind == WrappingKey.Kind.CUSTOMER;
    }

    /** Empty if this is the wrong key. */
    public Optional<FileKey> unwrap(WrappingKey wrapping) {
        byte[] wrapped;
        try {
            wrapped = Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException damaged) {
            return Optional.empty();
        }
        return DataKey.unwrap(wrapped, wrapping.secret()).map(key -> new FileKey(wrapping, key));
    }
}
