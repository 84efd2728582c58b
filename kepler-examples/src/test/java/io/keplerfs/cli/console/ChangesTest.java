package io.keplerfs.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.cli.Terminal;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command that fails after a change does not report that nothing changed. */
@Tag("long")
class ChangesTest {
    private static final String SECRET = "a secret of the cluster of this test";

    private final KeplerNode node;
    private final Bucket mine;
    private final Terminal root;
    private final Terminal app;

    ChangesTest() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .clusterSecret(SECRET)
                .build());
        mine = node.cluster().createBucket("mine");
        mine.put("a", "precious".getBytes(UTF_8));
        node.cluster().createBucket("mine-empty");
        Bucket source = node.cluster().createBucket("source");
        source.put("a", "new".getBytes(UTF_8));
        // So many refusals stop a call of a folder early.
        for (int i = 0; i < 20; i++) {
            source.put("many/" + i, new byte[1]);
        }
        root = new Terminal().calling(node).with("CLUSTER_SECRET", SECRET);
        String key = root.run("access", "new", "app", "--read", "*", "--write", "mine", "--buckets", "mine*")
                .out();
        app = new Terminal().calling(node).with("KEPLER_KEY", key.strip());
    }

    @AfterEach
    void close() {
        node.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "mv source/a mine/a                       | 1 | has already written mine/a",
                "mv -r source/many/ mine/                 | 6 | the target is written",
                "rm mine/a source/a                       | 1 | has already deleted mine/a",
                "rm -r mine/ source/                      | 1 | has already changed 1 file",
                "rm mine/a source/a --json                | 1 | has already deleted mine/a",
                "mb mine-new other                        | 1 | has already created bucket mine-new",
                "rb mine-empty mine                       | 1 | has already deleted bucket mine-empty",
                "buckets --create mine-new --delete mine  | 1 | has already created bucket mine-new",
                "buckets --keep-versions mine --delete mine | 1 | has already set the versioning of mine",
                "put HOME/b HOME/a mine/ --if-absent      | 1 | has already stored mine/b",
                "put HOME/a mine-new/ --create-bucket     | 1 | has already created bucket mine-new"
            })
    void aFailureAfterAChangeNamesTheChange(String command, int exitCode, String message, @TempDir Path home)
            throws IOException {
        Files.writeString(home.resolve("a"), "local");
        Files.writeString(home.resolve("b"), "local");

        Terminal.Result result =
                app.run(command.replace("HOME", home.toString()).split(" "));

        assertThat(result.err()).contains(message).doesNotContainIgnoringCase("nothing changed");
        assertThat(result.exitCode()).isEqualTo(exitCode);
    }

    @ParameterizedTest
    @CsvSource({
        "rm source/a mine/a, 8",
        "rm mine/none source/a, 8",
        "mv mine/a source/a, 8",
        "mb mine other, 8",
        "rb mine, 4"
    })
    void aRefusalBeforeAnyChangeKeepsItsExitCode(String command, int exitCode) throws IOException {
        Terminal.Result result = app.run(command.split(" "));

        assertThat(result.err()).contains("Nothing changed.");
        assertThat(result.exitCode()).isEqualTo(exitCode);
        assertThat(mine.get("a")).asString(UTF_8).isEqualTo("precious");
    }

    @Test
    void aMoveThatCannotDeleteItsSourceIsNotCalledUnavailable() throws IOException {
        UnavailableException outage = new UnavailableException("too few owners answer");
        InvocationHandler withoutDeletes = (proxy, method, arguments) -> switch (method.getName()) {
            case "delete" -> throw outage;
            case "move" -> InvocationHandler.invokeDefault(proxy, method, arguments);
            default -> method.invoke(mine, arguments);
        };
        Bucket bucket = (Bucket)
                Proxy.newProxyInstance(Bucket.class.getClassLoader(), new Class<?>[] {Bucket.class}, withoutDeletes);

        IndeterminateException halfDone =
                catchThrowableOfType(IndeterminateException.class, () -> bucket.move("a", "b"));

        assertThat(halfDone).hasMessageContaining("mine/b is written").hasCause(outage);
        assertThat(mine.move("a", "b", PutOptions.ifAbsent().retryOf(halfDone.version()))
                        .version())
                .isEqualTo(halfDone.version());
        assertThat(mine.exists("a")).isFalse();
    }

    @Test
    void anOrderThatTooFewMembersAnswerMayStillTakeEffect() {
        Changes changes = new Changes();
        changes.beginOrder();

        assertThat(changes.exitCode(new UnavailableException("not agreed in time")))
                .isEqualTo(ExitCode.INDETERMINATE);
        assertThat(changes.exitCode(new UnavailableException("no node", new ConnectException())))
                .isEqualTo(ExitCode.UNAVAILABLE);
    }
}
