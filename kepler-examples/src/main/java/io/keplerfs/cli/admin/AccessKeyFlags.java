package io.keplerfs.cli.admin;

import static io.keplerfs.cli.commands.Subcommand.require;

import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that describe an access key. */
final class AccessKeyFlags {
    @Option(names = "--read", paramLabel = "BUCKETS", description = "The key may read and list files there.")
    private List<String> read = new ArrayList<>();

    @Option(names = "--write", paramLabel = "BUCKETS", description = "The key may write and delete files there.")
    private List<String> write = new ArrayList<>();

    @Option(
            names = {"--buckets", "--create"},
            paramLabel = "BUCKETS",
            description = "The key may create and delete these buckets.")
    private List<String> buckets = new ArrayList<>();

    @Option(
            names = "--operate",
            negatable = true,
            description = "The key may change keys, secrets, members and repair, and so give itself any permission.")
    private @Nullable Boolean operate;

    @Option(
            names = "--offline",
            negatable = true,
            description =
                    "The key keeps working at a node that is cut off for over a minute, even if it was revoked meanwhile.")
    private @Nullable Boolean offline;

    @Option(
            names = "--expires",
            paramLabel = "WHEN",
            description = "A time from now such as 90d, a date such as 2030-01-31T12:00:00Z, or never.")
    private Optional<String> expires = Optional.empty();

    @Option(
            names = "--user-id",
            paramLabel = "ID",
            description =
                    "The user as which the key acts over S3. Its permissions limit what it may do as an owner. Default: the id of the key.")
    private Optional<String> userId = Optional.empty();

    @Option(names = "--display-name", paramLabel = "NAME", description = "The name that S3 shows for the user.")
    private Optional<String> displayName = Optional.empty();

    @Option(names = "--email", paramLabel = "ADDRESS", description = "The address by which ACLs may name the user.")
    private Optional<String> email = Optional.empty();

    @Option(names = "--disable", description = "Refuse the key until it is enabled again.")
    private boolean disable;

    @Option(names = "--enable", description = "Accept a disabled key again.")
    private boolean enable;

    /** @param id of the key, empty if it has none yet */
    AccessKeyOptions options(String id, Optional<String> name, Optional<AccessKey> before) {
        Optional<Instant> end = expires.map(AccessKeyFlags::end);
        require(end.orElse(AccessKeyOptions.NEVER).isAfter(Instant.now()), "--expires needs a time in the future");
        require(
                !id.isEmpty() || userId.isPresent() || !namesUser(),
                "a new key needs --user-id beside --display-name or --email");
        require(!(enable && disable), "give --enable or --disable, not both");
        return new AccessKeyOptions(
                name,
                rights(before.map(AccessKey::rights).orElse(Rights.NONE)),
                end,
                disable || enable ? Optional.of(disable) : Optional.empty(),
                namesUser() ? Optional.of(user(id, before)) : Optional.empty());
    }

    private boolean namesUser() {
        return userId.isPresent() || displayName.isPresent() || email.isPresent();
    }

    /** A key that keeps its user also keeps the parts that the command does not name. */
    private User user(String id, Optional<AccessKey> before) {
        User base = before.map(AccessKey::user)
                .filter(user -> userId.map(user.id()::equals).orElse(true))
                .orElseGet(() -> User.of(userId.orElse(id)));
        return new User(
                base.id(),
                displayName.orElse(base.displayName()),
                email.or(base::email).filter(address -> !address.isEmpty()));
    }

    /** Empty if the command names no right. */
    private Optional<Rights> rights(Rights before) {
        Map<Right, List<String>> named = Map.of(
                Right.READ,
                read,
                Right.WRITE,
                write,
                Right.BUCKETS,
                buckets,
                Right.OPERATE,
                patterns(operate),
                Right.OFFLINE,
                patterns(offline));
        List<Rights.Grant> grants = new ArrayList<>();
        named.forEach((right, values) -> (values.isEmpty() ? before.patterns(right) : values)
                .stream()
                        .flatMap(value -> Words.list(value).stream())
                        .map(BucketAndKey::bucketOnly)
                        .forEach(pattern -> grants.add(new Rights.Grant(right, pattern))));
        return named.values().stream().allMatch(List::isEmpty) ? Optional.empty() : Optional.of(new Rights(grants));
    }

    private static List<String> patterns(@Nullable Boolean flag) {
        return flag == null ? List.of() : List.of(flag ? Rights.EVERY_BUCKET : "");
    }

    private static Instant end(String when) {
        return Words.keyword(when).equals("never")
                ? AccessKeyOptions.NEVER
                : Words.named(
                        "--expires is '" + when + "'. Write it as 12h, 90d, 2030-01-31T12:00:00Z or never",
                        () -> TimeText.instant(when, Instant.now()));
    }
}
