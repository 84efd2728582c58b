package io.keplerfs.client.events;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerEvent;
import io.keplerfs.Member;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Compares two statuses of a cluster and returns the events between them. */
final class ClusterChanges {
    private ClusterChanges() {}

    /**
     * Events of the members in their order, then of the view. An embedded node reports the same kinds. A member that was removed
     * makes no event, and neither does an older view from a gateway that lags behind.
     */
    static List<KeplerEvent> between(ClusterStatus before, ClusterStatus now) {
        Map<NodeId, Member> earlier = new HashMap<>();
        before.members().forEach(member -> earlier.put(member.id(), member));
        List<KeplerEvent> events = new ArrayList<>();
        for (Member member : now.members()) {
            compare(earlier.get(member.id()), member, events);
        }
        boolean settledNow = now.epoch() == before.epoch() && now.settled() && !before.settled();
        if (now.epoch() > before.epoch() || settledNow) {
            events.add(new KeplerEvent.ViewChanged(now.epoch(), now.settled(), owners(now)));
        }
        return events;
    }

    private static void compare(@Nullable Member earlier, Member now, List<KeplerEvent> events) {
        if (earlier == null) {
            events.add(new KeplerEvent.MemberJoined(now.id(), now.label(), now.address(), now.state()));
            return;
        }
        if (earlier.state() != now.state()) {
            events.add(new KeplerEvent.MemberChanged(now.id(), now.label(), earlier.state(), now.state()));
        }
        if (!earlier.address().equals(now.address())) {
            events.add(new KeplerEvent.MemberMoved(now.id(), now.label(), earlier.address(), now.address()));
        }
    }

    /** Status to compare the next one with. It has the newest view and the latest members. */
    static ClusterStatus latest(ClusterStatus before, ClusterStatus now) {
        boolean older =
                now.epoch() < before.epoch() || (now.epoch() == before.epoch() && before.settled() && !now.settled());
        return older
                ? new ClusterStatus(
                        now.self(),
                        now.health(),
                        now.clusterId(),
                        before.epoch(),
                        before.settled(),
                        now.replicationFactor(),
                        now.queued(),
                        now.queuedCopies(),
                        now.localHealth(),
                        now.members(),
                        now.s3Uri())
                : now;
    }

    private static List<NodeId> owners(ClusterStatus status) {
        return status.members().stream()
                .filter(Member::owner)
                .map(Member::id)
                .sorted()
                .toList();
    }
}
