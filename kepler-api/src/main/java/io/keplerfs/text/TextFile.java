package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;

/** Reads small files that people write with an editor or a shell, in UTF-8. */
public final class TextFile {
    /** Several times the bundle of all public certificate authorities. */
    private static final int MAX_BYTES = 1 << 20;

    private TextFile() {}

    /**
     * Reads UTF-8, and refuses other bytes. {@link Words#trim} removes a byte order mark.
     *
     * @throws IOException with a message that lacks the name of the file, because a secret may stand in its place
     */
    public static String read(Path file) throws IOException {
        return decode(bytes(file));
    }

    /** As {@link #read}. A NUL is valid UTF-8, but no text has one, whereas UTF-16 has one beside each letter of ASCII. */
    public static String decode(byte[] bytes) throws IOException {
        try {
            String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            if (text.indexOf('\0') >= 0) {
                throw new CharacterCodingException();
            }
            return text;
        } catch (CharacterCodingException otherBytes) {
            throw new IOException(
                    "it is no text in UTF-8. It may be in Latin-1, or in the UTF-16 that Windows PowerShell writes."
                            + " Save it as UTF-8",
                    otherBytes);
        }
    }

    private static byte[] bytes(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException("it is larger than " + MAX_BYTES + " bytes");
            }
            return bytes;
        }
    }

    /**
     * Returns the variable {@code name} as one element, or the lines of the file that {@code name_FILE} names. Empty if neither is set.
     *
     * @throws IllegalArgumentException if both are set, or if the file is unreadable, empty or open to other users
     */
    public static List<String> variableOrLines(Map<String, String> variables, String name) {
        String value = variables.getOrDefault(name, "");
        String file = variables.getOrDefault(name + "_FILE", "");
        if (file.isEmpty()) {
            return value.isEmpty() ? List.of() : List.of(value);
        } else if (!Words.clean(value).isEmpty()) {
            throw new IllegalArgumentException(name + " and " + name + "_FILE are both set. Set one of them");
        }
        Path path = existing(name, file);
        String setting = name + "_FILE=" + path + ": ";
        try {
            List<String> lines = read(path)
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .toList();
            if (isOpenToOthers(path)) {
                throw new IllegalArgumentException(setting + "other users have access to this file. Run: chmod 600 "
                        + path + ". A mounted secret of root may also have the mode 440");
            } else if (withoutComments(lines).isEmpty()) {
                throw new IllegalArgumentException(setting + "the file is empty, or has only comments");
            }
            return lines;
        } catch (IOException unreadable) {
            throw new IllegalArgumentException(
                    setting + "user " + System.getProperty("user.name") + " cannot read this file as text ("
                            + unreadable + ")",
                    unreadable);
        }
    }

    /** The value may be the secret itself, so neither the message nor a cause repeats it. */
    private static Path existing(String name, String file) {
        String reason = "It takes a path, and " + name + " takes the value itself";
        try {
            Path path = PathText.setting(file);
            if (Files.exists(path)) {
                return path;
            }
        } catch (IllegalArgumentException noPath) {
            reason = "Write the whole path. " + reason;
        }
        throw new IllegalArgumentException(name + "_FILE names no file that this user can find. " + reason);
    }

    /** Trims the lines, and drops empty ones and comments. A password may begin with {@code #}, so a lone word is no comment. */
    public static List<String> withoutComments(List<String> lines) {
        List<String> filled = lines.stream()
                .flatMap(String::lines)
                .map(Words::trim)
                .filter(line -> !line.isEmpty())
                .toList();
        return filled.size() == 1 && filled.get(0).matches("#\\S+")
                ? filled
                : filled.stream().filter(line -> !line.startsWith("#")).toList();
    }

    /** Root may let a group read, because Kubernetes and systemd hand a secret to another user in that way. PostgreSQL has the same rule. */
    public static boolean isOpenToOthers(Path file) throws IOException {
        if (!file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return false;
        }
        String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
        boolean ofRoot = Files.getAttribute(file, "unix:uid").equals(0);
        return !(mode.endsWith("------") || (ofRoot && mode.endsWith("r-----")));
    }
}
