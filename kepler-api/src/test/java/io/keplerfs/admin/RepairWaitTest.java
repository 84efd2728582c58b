package io.keplerfs.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.CorruptFileException;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RepairWaitTest {
    private static final NodeId SILENT = NodeId.parse("00000000-0000-4000-8000-000000000009");
    private static final List<RepairStatus> BUSY = FakeRepair.REPORT.nodes();
    private static final List<RepairStatus> IDLE = List.of(new RepairStatus(
            BUSY.get(0).node(), "node-1", List.of(), List.of(), 0, 1, 0, 0, List.of(), Optional.empty()));

    private final List<String> told = new ArrayList<>();
    private RepairReport report = new RepairReport(IDLE, List.of());
    private MissingFiles missing = new MissingFiles(0, List.of(), Optional.empty(), List.of());
    private boolean settled = true;
    private List<ViewStatus.Member> owners = List.of();
    private String awaited = "";
    private long epoch = 7;
    private int seconds;

    private void run(Runnable each) throws IOException {
        FakeRepair repair = new FakeRepair() {
            @Override
            public CompletableFuture<RepairReport> statusAsync() {
                return CompletableFuture.completedFuture(report);
            }

            @Override
            public CompletableFuture<MissingFiles> missingFilesAsync(String after, int limit) {
                return CompletableFuture.completedFuture(missing);
            }
        };
        FakeViews views = new FakeViews() {
            @Override
            public CompletableFuture<ViewStatus> statusAsync() {
                return CompletableFuture.completedFuture(
                        new ViewStatus(epoch, settled, 3, 0, owners, List.of(), awaited));
            }
        };
        RepairWait.poll(repair, views, (now, state) -> told.add(state), state -> {
            seconds++;
            each.run();
        });
    }

    @Test
    void oneLookThatFindsNothingIsNotEnough() throws IOException {
        run(() -> {
            if (seconds == 3) {
                report = new RepairReport(BUSY, List.of());
            } else if (seconds == 20) {
                report = new RepairReport(IDLE, List.of());
            }
        });

        assertThat(seconds).isEqualTo(20 + RepairWait.QUIET_POLLS);
        assertThat(told).anyMatch(line -> line.contains("copies are missing"));
    }

    @Test
    void itWaitsForAViewToSettleAndThenForItsCopies() throws IOException {
        settled = false;
        run(() -> settled = seconds >= 100);

        assertThat(seconds).isEqualTo(100 + RepairWait.QUIET_POLLS);
        assertThat(told).first().asString().contains("moving to view 7");
    }

    @Test
    void itWaitsForTheSearchForMissingFilesAndFailsIfThatFindsOne() {
        missing = new MissingFiles(0, List.of(), Optional.empty(), List.of(SILENT));

        assertThatThrownBy(() -> run(() -> {
                    if (seconds == 30) {
                        missing = new MissingFiles(1, List.of(), Optional.empty(), List.of());
                    }
                }))
                .isInstanceOf(CorruptFileException.class)
                .hasMessageContaining("kepler repair missing");
        assertThat(seconds).isEqualTo(30);
    }

    @Test
    void itWaitsForComparisonsThatBringInlineFiles() throws IOException {
        owners = Collections.nCopies(3, new ViewStatus.Member(SILENT, "node", "", 1, ViewStatus.State.ACTIVE, -1));
        awaited = "node-c compares its files with the other owners";
        run(() -> awaited = seconds < 100 ? awaited : "");

        assertThat(seconds).isEqualTo(100 + RepairWait.QUIET_POLLS);
        assertThat(told).first().asString().contains("compares its files");
    }

    @Test
    void itDoesNotWaitForFurtherOwners() throws IOException {
        owners = Collections.nCopies(2, new ViewStatus.Member(SILENT, "node", "", 1, ViewStatus.State.ACTIVE, -1));
        awaited = "2 of 3 nodes own data";
        run(() -> assertThat(seconds).isLessThanOrEqualTo(RepairWait.QUIET_POLLS));

        assertThat(seconds).isEqualTo(RepairWait.QUIET_POLLS);
    }

    @Test
    void anotherViewBeginsTheQuietTimeAnew() throws IOException {
        run(() -> epoch = seconds >= 5 ? 8 : 7);

        assertThat(seconds).isEqualTo(5 + RepairWait.QUIET_POLLS);
    }

    @Test
    void aMemberThatRestartsIsWaitedFor() throws IOException {
        report = new RepairReport(IDLE, List.of(SILENT));
        run(() -> report = new RepairReport(IDLE, seconds < 30 ? report.silent() : List.of()));

        assertThat(seconds).isEqualTo(30 + RepairWait.QUIET_POLLS);
    }

    @Test
    void theTimeoutSaysWhatIsAwaited() {
        ClusterAdmin admin = (ClusterAdmin) Proxy.newProxyInstance(
                ClusterAdmin.class.getClassLoader(),
                new Class<?>[] {ClusterAdmin.class},
                (proxy, method, none) -> method.getName().equals("repair") ? new FakeRepair() : new FakeViews());

        assertThatThrownBy(() -> RepairWait.untilDone(admin, Duration.ZERO, (now, state) -> {}))
                .isInstanceOf(UnavailableException.class)
                .hasMessage("repair is not done after 0 s: copies are missing");
    }

    @Test
    void aMemberThatStaysSilentIsAFailure() {
        report = new RepairReport(IDLE, List.of(SILENT));

        assertThatThrownBy(() -> run(() -> {}))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(SILENT.toString());
        assertThat(seconds).isLessThan(RepairWait.SILENT_POLLS);
    }
}
