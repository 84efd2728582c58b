package io.keplerfs.admin;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The person or program behind access keys. Over S3, users own buckets and objects, and ACLs and policies name them. Keys with the
 * same user id are one user, so a key can be replaced without a change of owner.
 *
 * @param id 1 to 128 letters, digits or characters of {@code $+=.@_-}, beginning with a letter or digit
 * @param displayName 1 to 128 characters, none of them a control character. S3 shows it beside the id. It proves nothing
 * @param email the address by which an ACL may name the user
 */
public record User(String id, String displayName, Optional<String> email) {
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9$+=.@_-]{0,127}");
    private static final Pattern NAME = Pattern.compile("\\P{C}{1,128}");
    private static final Pattern EMAIL = Pattern.compile("[!-~&&[^@]]{1,64}@[!-~&&[^@]]{1,189}");

    /** @throws IllegalArgumentException if a part is not allowed */
    public User {
        if (!ID.matcher(id).matches()) {
            throw new IllegalArgumentException("the id of a user has 1 to 128 letters, digits or characters of $+=.@_-"
                    + ", and begins with a letter or digit");
        } else if (!NAME.matcher(displayName).matches()) {
            throw new IllegalArgumentException(
                    "the display name of a user needs 1 to 128 characters, and no control characters");
        } else if (email.isPresent() && !EMAIL.matcher(email.get()).matches()) {
            throw new IllegalArgumentException("the e-mail address of a user must look like name@example.com");
        }
    }

    /** A user that is displayed as its id, and has no e-mail address. */
    public static User of(String id) {
        return new User(id, id, Optional.empty());
    }
}
