package io.keplerfs.cluster.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RunTest {
    private final MemoryStore store = newStore();

    @Test
    void aRestartHasPassedEveryEarlierMark() {
        Run first = Run.begin(store, 11).join();
        Run.Mark start = first.mark();
        Run.Mark last = first.advance().join();
        Run second = Run.begin(store, 12).join();

        assertThat(first.mark()).isEqualTo(last).isEqualTo(new Run.Mark(1, 11, 1));
        assertThat(List.of(start, last, second.mark())).allMatch(second::hasPassed);
    }

    @Test
    void aCopyOfARunningStoreLacksTheLaterStepsHoweverFarItGoes() {
        Run original = Run.begin(store, 11).join();
        Run.Mark before = original.advance().join();
        MemoryStore copy = copyOf(store);
        Run.Mark after = original.advance().join();

        Run restored = Run.begin(copy, 12).join();
        restored.advance().join();
        restored.advance().join();

        assertThat(restored.hasPassed(before)).isTrue();
        assertThat(restored.hasPassed(after)).isFalse();
    }

    @Test
    void aCopyOfAStoppedStoreDoesNotRepeatTheLaterRuns() {
        Run.begin(store, 11).join();
        MemoryStore copy = copyOf(store);
        Run.Mark second = Run.begin(store, 12).join().advance().join();
        Run.Mark third = Run.begin(store, 13).join().advance().join();

        Run restored = Run.begin(copy, 14).join();

        assertThat(restored.advance().join().number()).isEqualTo(second.number());
        assertThat(List.of(second, third)).noneMatch(restored::hasPassed);
    }

    @Test
    void startsThatTakeNoStepLeaveNoTrace() {
        Run.Mark last = Run.begin(store, 11).join().advance().join();
        for (int id = 100; id < 400; id++) {
            assertThat(Run.begin(store, id).join().latestMarks(4)).containsExactly(last);
        }
        Run run = Run.begin(store, 12).join();
        run.advance().join();

        assertThat(run.latestMarks(4)).containsExactly(last, new Run.Mark(2, 12, 0));
    }

    @Test
    void aRunThatIsTooOldToBeRememberedDoesNotCountAsPast() {
        List<Run.Mark> runs = LongStream.rangeClosed(1, Run.REMEMBERED)
                .mapToObj(number -> new Run.Mark(number, number, 0))
                .toList();
        Run.Mark latest = new Run.Mark(Run.REMEMBERED + 1, 0, 0);
        store.write(tables -> {
                    tables.putSetting(
                            "earlier runs",
                            new WireWriter()
                                    .list(runs, (out, mark) -> mark.write(out))
                                    .toBytes());
                    WireWriter out = new WireWriter();
                    latest.write(out);
                    tables.putSetting("run", out.toBytes());
                    return true;
                })
                .join();

        Run run = Run.begin(store, 7).join();

        assertThat(run.hasPassed(runs.get(0))).isFalse();
        assertThat(run.hasPassed(new Run.Mark(2, 99, 0))).isFalse();
        assertThat(List.of(runs.get(1), latest)).allMatch(run::hasPassed);
    }

    private static MemoryStore newStore() {
        return new MemoryStore(new NodeId(new UUID(0, 1)), Runnable::run, () -> 1);
    }

    private static MemoryStore copyOf(MemoryStore original) {
        MemoryStore copy = newStore();
        for (String name : List.of("run", "earlier runs")) {
            Optional<byte[]> value =
                    original.read(tables -> tables.setting(name)).join();
            copy.write(tables -> {
                        value.ifPresent(bytes -> tables.putSetting(name, bytes));
                        return true;
                    })
                    .join();
        }
        return copy;
    }
}
