package io.keplerfs.access;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * An access key with its secret, as the register {@code $keys/<id>} stores it. The secret is not hashed, because signatures of
 * requests can only be checked with the secret itself.
 *
 * <pre>
 * u8 format = 2 | text name | text secret | list of (text bucket pattern, u8 rights: 1 read, 2 write, 4 buckets, 8 operate,
 * 16 offline)
 * | long created, ms since 1970 | long expires, ms since 1970, 0 for never | bool disabled
 * | text user id | text display name | text e-mail address, or empty
 * </pre>
 *
 * <p>Format 1 ends before the user. Such a key is its own user. A reader ignores the bits that it does not know.
 */
public record StoredKey(AccessKey key, String secret) {
    private static final int WITHOUT_USER = 1;
    private static final int WITH_USER = 2;

    /** The rights in the order of their bits. */
    private static final List<Right> BITS =
            List.of(Right.READ, Right.WRITE, Right.BUCKETS, Right.OPERATE, Right.OFFLINE);

    /** An underscore ends the id in a bearer token, and a colon in basic authentication. */
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9.-]{2,63}");

    private static final Set<String> RESERVED_IDS = Set.of(Caller.ROOT.id(), Caller.ADMIN.id(), Caller.ANONYMOUS.id());

    /** Whether a stored key can have this id. */
    public static boolean isId(String id) {
        return !RESERVED_IDS.contains(id) && ID.matcher(id).matches();
    }

    /** Refuses what no stored key can have as its id. The message does not repeat it, because it may be a whole key. */
    public static void checkId(String id) throws InvalidRequestException {
        if (!isId(id)) {
            throw new InvalidRequestException("the id of an access key has 3 to 64 letters, digits, dots or hyphens, "
                    + "and is not root, admin or anonymous. It is the middle part of kfs_<id>_<secret>");
        }
    }

    /** A new key, which has no rights unless the options give some. */
    public static StoredKey create(String id, String secret, AccessKeyOptions options, Instant now) {
        return new StoredKey(new AccessKey(id, id, Rights.NONE, now, Optional.empty(), false, User.of(id)), secret)
                .with(options);
    }

    public StoredKey with(AccessKeyOptions changes) {
        Optional<Instant> end = changes.expiresAt()
                .or(key::expiresAt)
                .filter(time -> !time.equals(AccessKeyOptions.NEVER))
                .map(time -> time.truncatedTo(ChronoUnit.MILLIS));
        return new StoredKey(
                new AccessKey(
                        key.id(),
                        changes.name().orElse(key.name()),
                        changes.rights().orElse(key.rights()),
                        key.createdAt(),
                        end,
                        changes.disabled().orElse(key.disabled()),
                        changes.user().orElse(key.user())),
                secret);
    }

    public byte[] toBytes() {
        User user = key.user();
        return new WireWriter()
                .u8(WITH_USER)
                .text(key.name())
                .text(secret)
                .list(
                        key.rights().grants(),
                        (out, grant) -> out.text(grant.pattern()).u8(1 << BITS.indexOf(grant.right())))
                .int64(key.createdAt().toEpochMilli())
                .int64(key.expiresAt().map(Instant::toEpochMilli).orElse(0L))
                .bool(key.disabled())
                .text(user.id())
                .text(user.displayName())
                .text(user.email().orElse(""))
                .toBytes();
    }

    /** @throws MalformedMessageException if the bytes are damaged, or from a later version */
    public static StoredKey fromBytes(String id, byte[] bytes) {
        WireReader in = new WireReader(bytes);
        int format = in.u8();
        if (format != WITHOUT_USER && format != WITH_USER) {
            throw new MalformedMessageException(
                    "access key format " + format + ", this version reads up to " + WITH_USER);
        }
        String name = in.text();
        String secret = in.text();
        Rights rights = in.value(() -> new Rights(
                in.list(StoredKey::grants).stream().flatMap(List::stream).toList()));
        Instant created = Instant.ofEpochMilli(in.int64());
        Optional<Instant> end =
                Optional.of(in.int64()).filter(millis -> millis != 0).map(Instant::ofEpochMilli);
        boolean disabled = in.bool();
        User user = in.value(() -> format == WITH_USER ? user(in) : User.of(id));
        return new StoredKey(new AccessKey(id, name, rights, created, end, disabled, user), secret);
    }

    private static User user(WireReader in) {
        return new User(in.text(), in.text(), Optional.of(in.text()).filter(email -> !email.isEmpty()));
    }

    private static List<Rights.Grant> grants(WireReader in) {
        String pattern = in.text();
        int bits = in.u8();
        return BITS.stream()
                .filter(right -> (bits & (1 << BITS.indexOf(right))) != 0)
                .map(right -> new Rights.Grant(right, pattern))
                .toList();
    }

    /** Omits the secret. */
    @Override
    public String toString() {
        return key.toString();
    }
}
