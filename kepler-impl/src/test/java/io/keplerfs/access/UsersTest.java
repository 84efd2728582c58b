package io.keplerfs.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.User;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class UsersTest {
    private static final User ALICE = new User("alice", "Alice", Optional.of("Alice@example.com"));

    private static StoredKey key(String id, User user, long createdSecond) {
        return StoredKey.create(
                id, "secret", AccessKeyOptions.named("n").withUser(user), Instant.ofEpochSecond(createdSecond));
    }

    @Test
    void keysWithOneUserIdAreOneUserAsTheOldestKeyDescribesIt() {
        Users users = tableOf(List.of(key("new", User.of("alice"), 2), key("old", ALICE, 1)))
                .users();

        assertThat(users.byId("alice")).contains(ALICE);
        assertThat(users.byEmail("alice@EXAMPLE.com")).contains(ALICE);
        assertThat(users.byId("old")).isEmpty();
    }

    @Test
    void anAddressOfTwoUsersNamesNobody() {
        User mallory = new User("mallory", "Alice", ALICE.email());
        Users users = tableOf(List.of(key("one", ALICE, 1), key("two", mallory, 2), key("three", ALICE, 3)))
                .users();

        assertThat(users.byEmail("alice@example.com")).isEmpty();
    }

    @Test
    void noKeyCanBeGivenToAReservedUser() {
        for (String id : List.of("root", "admin", "anonymous", "*")) {
            assertThatIllegalArgumentException().isThrownBy(() -> key("key", User.of(id), 1));
        }
    }

    @Test
    void theRecordOfAKeyKeepsItsUser() {
        StoredKey key = key("key", ALICE, 1);

        assertThat(StoredKey.fromBytes("key", key.toBytes())).isEqualTo(key);
    }

    @Test
    void aRecordOfAnEarlierReleaseIsItsOwnUser() {
        byte[] earlier = HexFormat.of().parseHex("01" + "016e" + "0173" + "00" + "00".repeat(16) + "00");
        StoredKey key = StoredKey.fromBytes("key", earlier);

        assertThat(key.key().user()).isEqualTo(User.of("key"));
        assertThat(StoredKey.fromBytes("key", key.toBytes())).isEqualTo(key);
    }

    private static KeyTable tableOf(List<StoredKey> all) {
        KeyTable table = new KeyTable();
        all.forEach(table::put);
        return table;
    }
}
