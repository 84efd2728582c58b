package io.keplerfs.base.ids;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.IndeterminateException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.values.VersionId;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class IdSlotsTest {
    private static final long NOW = 1_800_000_000_000L;

    private final IdSlots slots = new IdSlots();
    private final Random random = new Random(1);

    private VersionId take() {
        return slots.take(NOW, random::nextLong);
    }

    private static SlotId slotOf(VersionId id) {
        return SlotId.of(id).orElseThrow();
    }

    @Test
    void anIdTellsItsTimeItsSlotAndItsSequence() {
        VersionId id = new SlotId(0x9_8765_4321L, 0xabcd).at(NOW);

        assertThat(id).hasToString("01a3185c500084b9ad3987654321abcd");
        assertThat(id.notBeforeMillis()).hasValue(NOW);
        assertThat(SlotId.of(id)).contains(new SlotId(0x9_8765_4321L, 0xabcd));
        assertThat(SlotId.of(VersionId.notBefore(NOW, 7))).isEmpty();
        assertThat(SlotId.of(new VersionId(new UUID(1, id.uuid().getLeastSignificantBits()))))
                .isEmpty();
    }

    @Test
    void aSlotHasOneRequestInFlight() {
        VersionId first = take();
        assertThat(slotOf(take()).slot()).isNotEqualTo(slotOf(first).slot());

        slots.ended(first, null);
        slots.ended(first, null);
        VersionId second = take();
        assertThat(slotOf(second)).isEqualTo(new SlotId(slotOf(first).slot(), 1));
        assertThat(slotOf(take()).sequence()).isZero();

        slots.ended(second, new PreconditionFailedException("it exists"));
        assertThat(slotOf(take())).isEqualTo(new SlotId(slotOf(first).slot(), 2));
    }

    @Test
    void aSlotWithoutADefiniteOutcomeIsAbandoned() {
        VersionId unknown = take();
        VersionId unavailable = take();

        slots.ended(unknown, new IndeterminateException("it may appear", unknown));
        slots.ended(unavailable, new UnavailableException("no majority"));
        slots.ended(new SlotId(5, 5).at(NOW), null);

        assertThat(slotOf(take()).sequence()).isZero();
    }

    @Test
    void noIdComesTwiceWithinOneMillisecond() {
        Set<VersionId> ids = new HashSet<>();
        for (int count = 0; count < 70_000; count++) {
            VersionId id = take();
            ids.add(id);
            slots.ended(id, null);
        }

        assertThat(ids).hasSize(70_000);
        assertThat(ids.stream().map(id -> slotOf(id).slot()).distinct()).hasSize(2);
    }
}
