package io.keplerfs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.FakeUpgrade;
import io.keplerfs.cli.Terminal;
import io.keplerfs.cli.Terminal.Result;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class UpgradeCommandTest {
    private final Terminal terminal = new Terminal();
    private final FakeUpgrade upgrade = terminal.cluster().upgrade();

    @Test
    void aForcedViewTellsThatTheLevelCanRiseAndSucceedsIfThatIsUnknown() {
        String[] force = {"force-view", "--survivors", "node-a", "--i-accept-data-loss"};
        assertThat(terminal.run(force).err()).contains("kepler upgrade finish");

        upgrade.answer = CompletableFuture.failedFuture(new UnavailableException("no such call"));
        var older = terminal.run(force);
        assertThat(older.exitCode()).isZero();
        assertThat(older.err()).isEmpty();
    }

    @Test
    void theStatusNamesEachReleaseAndWhatTheLevelWaitsFor() {
        assertThat(terminal.run("upgrade").out())
                .startsWith("format level 1, level 2 waits. These nodes hold it up: node-b\n")
                .containsPattern("node-a\\s+0.2.0\\s+1 to 2\\s+yes")
                .containsPattern("node-b\\s+eb7be69e\\s+1\\s+no");
        assertThat(terminal.run("status").out())
                .contains("format level 1, level 2 waits")
                .containsPattern("node-2 .* eb7be69e ");

        upgrade.answer = CompletableFuture.completedFuture(FakeUpgrade.WAITING);

        assertThat(terminal.run("upgrade", "status").out()).startsWith("format level 1, rises to 2 in 2 h 30 min.");
        assertThat(upgrade.asked).isEmpty();
    }

    @Test
    void bothCommandsPrintTheSameJson() {
        upgrade.answer = CompletableFuture.completedFuture(FakeUpgrade.WAITING);

        JsonObject json =
                JsonParser.parseString(terminal.run("upgrade", "--json").out()).getAsJsonObject();

        assertThat(json).isEqualTo(JsonParser.parseString("""
                {"level":1,"targetLevel":2,"held":false,"risesInSeconds":9000,"obstacle":"The level rises a day after the update",
                 "members":[{"id":"00000000-0000-0000-0000-000000000001","label":"node-a","release":"0.2.0",
                             "oldestLevel":1,"newestLevel":2,"answers":true}]}"""));
        assertThat(JsonParser.parseString(terminal.run("status", "--json").out())
                        .getAsJsonObject()
                        .get("upgrade"))
                .isEqualTo(json);
    }

    @Test
    void eachActionMakesItsCallAndAnUnknownOneNone() {
        for (String action : new String[] {"hold", "resume", "finish"}) {
            assertThat(terminal.run("upgrade", action).exitCode()).isZero();
        }
        Result unknown = terminal.run("upgrade", "finnish");

        assertThat(unknown.exitCode()).isEqualTo(2);
        assertThat(unknown.err()).contains("finish, hold, resume, status");
        assertThat(upgrade.asked).containsExactly("hold", "resume", "finish");
    }

    @Test
    void aRefusedFinishFailsWithItsReason() {
        upgrade.answer = CompletableFuture.failedFuture(new PreconditionFailedException("node-b does not answer"));

        Result refused = terminal.run("upgrade", "finish");

        assertThat(refused.exitCode()).isEqualTo(4);
        assertThat(refused.err()).contains("node-b does not answer");
    }

    @Test
    void theStatusOfTheClusterWorksThroughANodeWithoutLevels() {
        upgrade.answer = CompletableFuture.failedFuture(new UnavailableException("its release is older"));

        Result status = terminal.run("status");

        assertThat(status.exitCode()).isZero();
        assertThat(status.out()).contains("epoch 7").doesNotContain("format level");
        assertThat(status.err()).contains("its release is older");
    }
}
