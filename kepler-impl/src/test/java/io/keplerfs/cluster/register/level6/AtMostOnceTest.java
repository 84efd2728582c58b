package io.keplerfs.cluster.register.level6;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.keplerfs.cluster.register.level6.AtMostOnce.Verdict;
import io.keplerfs.cluster.register.level6.Memories.Memory;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteFateResult.Fate;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * One table for each rule. The write has the time 50, and so has its attempt. A value is the line of the times of its writes, the
 * newest first, with ! for an unconditional write. Each owner is a letter:
 *
 * <pre>
 * v  has the value    r  has it, and remembers the write    f  has it, and has forgotten writes up to time 50
 * o  has an older value                                     -  has not answered
 * e  has the value, and has forgotten writes up to time 40
 * </pre>
 */
class AtMostOnceTest {
    private static final List<NodeId> NODES = IntStream.range(0, 3)
            .mapToObj(number -> new NodeId(new UUID(0, number)))
            .toList();
    private static final long STAGE = 2;
    private static final int WRITE = 50;

    @ParameterizedTest
    @CsvSource({
        "first, 40, vv-, NEW",
        "first, 60, rv-, REPEATED",
        "first withdrawn, 60, rv-, NEW",
        "first withdrawn late, 60, rv-, REPEATED",
    })
    void aFirstAttemptThatAnOwnerRemembersIsNone(String write, String value, String owners, Verdict expected) {
        assertThat(judge(write, value, owners).verdict()).isEqualTo(expected);
    }

    /** An owner that has the value of time 40 has not accepted the attempt, so it knows the write from another request. */
    @ParameterizedTest
    @CsvSource({"sent, rv-, REPEATED", "sent, vv-, NOT_YET", "sent twice, rv-, NOT_YET", "sent withdrawn, rv-, NOT_YET"
    })
    void aMemoryFromBeforeAllAttemptsShowsARepetition(String write, String owners, Verdict expected) {
        assertThat(judge(write, "40", owners).verdict()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"sent, 50 40, ro-", "retry, 50, rr-"})
    void ruleAFindsTheWriteInTheCurrentValue(String write, String value, String owners) {
        assertThat(judge(write, value, owners))
                .extracting("verdict", "fate")
                .containsExactly(Verdict.HAPPENED, Fate.CURRENT);
    }

    @ParameterizedTest
    @CsvSource({"sent, 60 50 40, ro-", "retry, 70 60 50, vv-"})
    void ruleBFindsItAmongTheAncestors(String write, String value, String owners) {
        assertThat(judge(write, value, owners))
                .extracting("verdict", "fate")
                .containsExactly(Verdict.HAPPENED, Fate.SUPERSEDED);
    }

    @ParameterizedTest
    @CsvSource({
        "sent, 60, rrv, UNKNOWN",
        "sent, 60, rv-, UNKNOWN",
        "sent, 60, ffv, UNKNOWN",
        "retry, 60, rfv, UNKNOWN",
        // The time in the id of a retry may be ahead of its first attempt.
        "retry, 60 40, rrv, UNKNOWN",
        "sent chosen, 60, rrv, HAPPENED",
    })
    void ruleCDoubtsWhileAMajorityMayHaveAcceptedIt(String write, String value, String owners, Verdict expected) {
        assertThat(judge(write, value, owners).verdict()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "sent, 60, rvv, OVER",
        "sent, 60 40, rr-, OVER",
        "sent, 40, vv-, NOT_YET",
        "sent, 60, vo-, NOT_YET",
        "retry, 60, rvv, NOT_YET",
    })
    void ruleDLetsAWriteThatNeverHappenedGoOn(String write, String value, String owners, Verdict expected) {
        AtMostOnce.Step step = judge(write, value, owners);

        assertThat(step.verdict()).isEqualTo(expected);
        assertThat(step.findings().neverBefore()).isEqualTo(write.equals("retry") ? 0 : 99);
        assertThat(step.findings().doubtSince()).isEqualTo(expected == Verdict.OVER ? 99 : AtMostOnce.NEVER);
    }

    /** The ballot of the promise has the time 20. */
    @ParameterizedTest
    @CsvSource({"eee, OVER", "ree, OVER", "rre, UNKNOWN", "ffe, UNKNOWN"})
    void anAttemptOnACachedPromiseIsNoForgottenWriteFromBeforeItsId(String owners, Verdict expected) {
        assertThat(judge("sent cached", "60", owners).verdict()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "sent unconditional, 60!, rr-, HAPPENED",
        "sent unconditional, 70 60!, rr-, HAPPENED",
        "sent, 60!, rr-, UNKNOWN",
        "sent retry unconditional, 70!, rr-, UNKNOWN",
        "sent unconditional, 70!, rv-, UNKNOWN",
        // A majority had accepted up to time 65 when it answered the attempt.
        "sent twice unconditional, 60!, rr-, UNKNOWN",
        "sent twice unconditional, 70!, rr-, HAPPENED",
    })
    void ruleECountsItAsReplacedByALaterOverwrite(String write, String value, String owners, Verdict expected) {
        assertThat(judge(write, value, owners).verdict()).isEqualTo(expected);
    }

    private static AtMostOnce.Step judge(String write, String line, String owners) {
        List<String> is = List.of(write.split(" "));
        RegisterValue value = valueOf(line);
        Map<NodeId, Memory> answers = new HashMap<>();
        for (int i = 0; i < owners.length(); i++) {
            char owner = owners.charAt(i);
            RegisterValue held = owner == 'o' ? valueOf("10") : value;
            if (owner != '-') {
                answers.put(
                        NODES.get(i),
                        new Memory(ballot(held.time()), owner == 'r', owner == 'f' ? WRITE : owner == 'e' ? 40 : 0));
            }
        }

        AtMostOnce rules = new AtMostOnce(
                new AtMostOnce.Write(
                        id(WRITE), WRITE, is.contains("unconditional"), is.contains("retry"), is.contains("withdrawn")),
                is.contains("sent")
                        ? List.of(new AtMostOnce.Attempt(
                                ballot(is.contains("cached") ? 20 : WRITE), STAGE, is.contains("chosen"), 65))
                        : List.of(),
                is.contains("twice") ? 2 : 1,
                AtMostOnce.Findings.NONE);
        boolean isSettled = !is.contains("retry")
                && owners.replaceAll("[o-]", "").length() >= 2
                && rules.attempts().stream()
                        .allMatch(attempt -> attempt.ballot().time() <= value.time());
        return rules.judge(
                new Memories(STAGE, List.of(NODES), answers), value, ballot(99), !is.contains("late"), isSettled);
    }

    private static RegisterValue valueOf(String line) {
        RegisterValue value = RegisterValue.NONE;
        for (String write : Lists.reverse(List.of(line.split(" ")))) {
            long time = Long.parseLong(write.replace("!", ""));
            value = value.successor(id(time), time, new ChangeFunction.Write(new byte[0], false));
            value = write.endsWith("!") ? value.asOverwrite() : value;
        }
        return value;
    }

    private static VersionId id(long time) {
        return new VersionId(new UUID(0, time));
    }

    private static Ballot ballot(long time) {
        return new Ballot(time, NODES.get(0));
    }
}
