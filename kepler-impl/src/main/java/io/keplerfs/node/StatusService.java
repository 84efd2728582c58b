package io.keplerfs.node;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerListener;
import io.keplerfs.Member;
import io.keplerfs.Subscription;
import io.keplerfs.base.async.Listeners;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.ClusterStatusSource;
import io.keplerfs.gateway.http.call.HealthCheck;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.Contact;
import io.keplerfs.values.NodeId;
import java.net.URI;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Reports the status of all members. Thread-safe. */
record StatusService(
        Rpc rpc,
        Views views,
        Membership membership,
        Members members,
        ReplicationQueue queue,
        Listeners listeners,
        HealthCheck own,
        Supplier<Optional<URI>> s3Uri)
        implements ClusterStatusSource {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    @Override
    public CompletableFuture<ClusterStatus> status() {
        Optional<Ownership> ownership = views.ownership();
        Set<NodeId> all = new LinkedHashSet<>();
        all.add(rpc.self());
        membership.members().stream()
                .filter(info -> info.ownsData() || Members.isLiving(info))
                .forEach(info -> all.add(info.id()));
        ownership.ifPresent(known -> all.addAll(known.allMembers()));
        Membership.Report report = membership.report();
        return describe(all, report.contacts())
                .thenCombine(
                        own.health(false),
                        (described, health) -> new ClusterStatus(
                                rpc.self(),
                                health,
                                views.clusterId(),
                                ownership.map(known -> known.newest().epoch()).orElse(0L),
                                ownership.map(known -> known.next().isEmpty()).orElse(false),
                                ownership
                                        .map(known -> known.current().replication())
                                        .orElse(0),
                                queue.counts().waiting(),
                                Backlog.copies(queue.counts().backlog()),
                                report.localHealth(),
                                described.stream()
                                        .sorted(Comparator.comparing(Member::label)
                                                .thenComparing(Member::id))
                                        .toList(),
                                s3Uri.get()));
    }

    @Override
    public CompletableFuture<List<Member>> members(List<List<NodeId>> ownerSets) {
        Set<NodeId> all = new LinkedHashSet<>();
        ownerSets.forEach(all::addAll);
        return describe(all, membership.report().contacts());
    }

    private CompletableFuture<List<Member>> describe(Set<NodeId> ids, Map<NodeId, Contact> contacts) {
        Map<NodeId, MemberInfo> listed =
                membership.members().stream().collect(Collectors.toMap(MemberInfo::id, info -> info));
        List<CompletableFuture<Optional<Member>>> answers =
                ids.stream().map(id -> describe(id, listed, contacts)).toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(all -> answers.stream()
                        .map(CompletableFuture::join)
                        .flatMap(Optional::stream)
                        .collect(Collectors.toList()));
    }

    private CompletableFuture<Optional<Member>> describe(
            NodeId id, Map<NodeId, MemberInfo> listed, Map<NodeId, Contact> contacts) {
        Optional<MemberInfo> info = Optional.ofNullable(listed.get(id)).or(() -> members.find(id));
        return new DiskUsageRpc(rpc)
                .usage(id, TIMEOUT)
                .thenApply(known -> info.map(member -> member(member, known, Optional.ofNullable(contacts.get(id)))));
    }

    private Member member(MemberInfo info, DiskUsageRpc.Usage usage, Optional<Contact> contact) {
        Optional<View> view = views.ownership().map(Ownership::newest);
        boolean owner = view.flatMap(v -> v.member(info.id()))
                .filter(member -> !member.draining())
                .isPresent();
        return new Member(
                info.id(),
                info.label(),
                info.zone(),
                info.weight(),
                info.address(),
                info.state(),
                info.incarnation(),
                owner,
                owner ? view.get().ring().share(info.id()) : 0,
                usage.chunks(),
                usage.bytes(),
                contact);
    }

    @Override
    public Set<NodeId> peers() {
        return membership.members().stream()
                .filter(Members::isLiving)
                .map(MemberInfo::id)
                .collect(Collectors.toSet());
    }

    @Override
    public Subscription onEvent(KeplerListener listener) {
        return listeners.add(listener);
    }

    @Override
    public void emit(KeplerEvent event) {
        listeners.tell(event);
    }
}
