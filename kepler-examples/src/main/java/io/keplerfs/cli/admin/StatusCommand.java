package io.keplerfs.cli.admin;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketPage;
import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Table;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.values.Contact;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows the members of the cluster as one node sees them: {@code kepler status}. */
@Command(
        name = "status",
        description = "Shows the nodes of the cluster, their state, their release and how much they store.",
        footer = {
            "",
            "SHARE: part of the data that the node owns. HEARD: time since its last message to the answering node (*).",
            "RTT: round-trip time of a probe. INC: incarnation, which rises when the node restarts, or proves "
                    + "that it is alive after others suspected that it was down.",
            "",
            "Examples:",
            "  kepler status",
            "  kepler status --await-redundant 3    before the next node of an update is stopped",
            "  kepler status --json --url http://127.0.0.1:3002"
        })
public final class StatusCommand extends ClientCommand {
    private static final int SHORT_ID = 8;

    /** So many names of buckets fit into a line or two. */
    private static final int MOST_UNSAVED = 10;

    @Option(
            names = "--await-redundant",
            paramLabel = "NODES",
            description =
                    "First wait until this many nodes own data, and any one of them can be stopped without losing a "
                            + "file or refusing a write. Fails if the answering node has failed, or if it was drained and too few members remain.")
    private int redundantNodes;

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ClusterAdmin admin = ClusterAdmin.of(cluster);
        ViewStatus view =
                redundantNodes > 0 ? awaitRedundant(cluster) : admin.views().status();
        ClusterStatus status = cluster.status();
        RepairReport report = admin.repair().status();
        Optional<UpgradeStatus> upgrade = upgrade(admin, output);
        Optional<List<FollowerStatus>> listed =
                upgrade.isPresent() && status.health().ready() ? followers(admin, output) : Optional.empty();
        List<FollowerStatus> followers = listed.orElse(List.of());
        String sending = followers.isEmpty() ? "" : "\n\n" + MirrorText.table(followers);
        List<String> unsaved = listed.isPresent() ? withoutBackup(cluster, followers, output) : List.of();
        long missing = MissingFileList.count(admin, view);
        output.result(
                () -> MissingFileList.warning(missing)
                        + text(status, report, upgrade)
                        + (joined(status)
                                ? "\n\n"
                                        + ViewText.of(admin.views(), view, labels(status))
                                                .forStatus(
                                                        status.members(),
                                                        status.health().writableShare())
                                : "")
                        + sending
                        + lineOfUnsaved(unsaved),
                () -> {
                    JsonObject shape = JsonShapes.status(status);
                    shape.add("view", JsonShapes.view(view));
                    upgrade.ifPresent(known -> shape.add("upgrade", JsonShapes.upgrade(known)));
                    CompressionCommand.json(report).ifPresent(nodes -> shape.add("compression", nodes));
                    if (!followers.isEmpty()) {
                        shape.add("followers", MirrorText.json(followers));
                    }
                    if (!unsaved.isEmpty()) {
                        shape.add("bucketsWithoutBackup", JsonShapes.array(unsaved, JsonPrimitive::new));
                    }
                    return MissingFileList.withCount(shape, missing);
                });
        MirrorText.noteFirstPasses(admin, followers, output);
        return ExitCode.OK;
    }

    private static Map<NodeId, String> labels(ClusterStatus status) {
        return status.members().stream().collect(Collectors.toMap(Member::id, Member::label));
    }

    /** The status must also work during an update, through a node whose release has no format levels. */
    private static Optional<UpgradeStatus> upgrade(ClusterAdmin admin, Output output) throws KeplerException {
        try {
            return Optional.of(admin.upgrade().status());
        } catch (UnavailableException unknown) {
            output.note("releases and format level are unknown: " + unknown.getMessage());
            return Optional.empty();
        }
    }

    private static Optional<List<FollowerStatus>> followers(ClusterAdmin admin, Output output) throws KeplerException {
        try {
            return Optional.of(admin.mirrors().list());
        } catch (UnavailableException unknown) {
            output.note("mirrors and webhooks are unknown: " + unknown.getMessage());
            return Optional.empty();
        }
    }

    /** For people, it reads only the pages of buckets that it names. What is left of the mirror of a deleted namesake has no options. */
    private static List<String> withoutBackup(KeplerCluster cluster, List<FollowerStatus> followers, Output output) {
        Set<String> mirrored = followers.stream()
                .filter(one -> one.options().isPresent())
                .map(FollowerStatus::bucket)
                .collect(Collectors.toSet());
        List<String> names = new ArrayList<>();
        try {
            Optional<ListOptions> next = Optional.of(ListOptions.prefix(""));
            while (next.isPresent() && (output.json() || names.size() <= MOST_UNSAVED)) {
                BucketPage page = cluster.bucketPage(next.get());
                page.buckets().stream()
                        .map(BucketInfo::name)
                        .filter(name -> !mirrored.contains(name))
                        .forEach(names::add);
                next = page.next().map(next.get()::withAfter);
            }
        } catch (KeplerException unknown) {
            output.note("the buckets without a backup are unknown: " + unknown.getMessage());
        }
        return names;
    }

    private static String lineOfUnsaved(List<String> buckets) {
        return buckets.isEmpty()
                ? ""
                : "\n\nbuckets without a backup: "
                        + buckets.stream().limit(MOST_UNSAVED).collect(Collectors.joining(", "))
                        + (buckets.size() > MOST_UNSAVED ? " and more" : "")
                        + ". 'kepler mirror add BUCKET TARGET' adds one. If the nodes have the setting BACKUP, add the bucket to"
                        + " INITIAL_BUCKETS (kepler.buckets) instead, because an empty cluster restores no other";
    }

    private ViewStatus awaitRedundant(KeplerCluster cluster) throws IOException {
        String told = "";
        while (true) {
            String reason;
            boolean isFutile = false;
            Optional<NodeHealth> health = Optional.empty();
            try {
                ClusterStatus status = cluster.status();
                health = Optional.of(status.health());
                ViewStatus view = ClusterAdmin.of(cluster).views().status();
                reason = obstacle(view);
                if (reason.isEmpty()) {
                    return view;
                }
                // A stop hook runs this command on the drained node too, and must not wait for nodes that nobody will
                // add.
                isFutile = view.departed().contains(status.self())
                        && view.members().size() < redundantNodes;
            } catch (UnavailableException starting) {
                reason = String.valueOf(starting.getMessage());
            }
            if (health.isPresent() && !health.get().live()) {
                throw new UnavailableException("the answering node has failed, so waiting does not help. Restart it: "
                        + health.get().reason());
            } else if (isFutile) {
                throw new UnavailableException(
                        "the answering node was drained and can be stopped, but no other one: only " + reason);
            }
            if (!reason.equals(told)) {
                environment().err().println(Visible.text("waiting: " + reason));
                told = reason;
            }
            pause();
        }
    }

    private String obstacle(ViewStatus view) {
        long owners = view.members().stream()
                .filter(member -> member.state() == ViewStatus.State.ACTIVE)
                .count();
        return owners < redundantNodes ? owners + " of " + redundantNodes + " nodes own data" : view.obstacle();
    }

    private static String text(ClusterStatus status, RepairReport report, Optional<UpgradeStatus> upgrade) {
        Map<NodeId, String> releases = upgrade.stream()
                .flatMap(known -> known.members().stream())
                .collect(Collectors.toMap(UpgradeStatus.Member::id, UpgradeCommand::release));
        Table table = new Table(
                "NODE", "ID", "STATE", "ZONE", "WEIGHT", "SHARE", "CHUNKS", "BYTES", "HEARD", "RTT", "INC", "RELEASE",
                "ADDRESS");
        status.members().forEach(member -> row(table, member, status, releases.getOrDefault(member.id(), "-")));
        return serves(status.health())
                + keys(status.health())
                + (joined(status) ? cluster(status) : "")
                + upgrade.filter(known -> joined(status) && known.level() > 0)
                        .map(known -> UpgradeCommand.level(known) + "\n")
                        .orElse("")
                + status.s3Uri().map(uri -> "S3 endpoint " + uri + "\n").orElse("")
                + RepairText.line(report).map(line -> line + "\n").orElse("")
                + CompressionCommand.line(report).map(line -> line + "\n").orElse("")
                + localHealth(status.localHealth())
                + table;
    }

    private static String cluster(ClusterStatus status) {
        return "cluster " + status.clusterId().map(UUID::toString).orElse("") + ", epoch " + status.epoch()
                + (status.settled() ? "" : " (ownership is moving)") + ", " + copies(status) + ", "
                + status.queued() + " queued on the answering node (*)"
                + (status.queuedCopies() == 0 ? "" : ", " + status.queuedCopies() + " of them copies of chunks") + "\n";
    }

    /** With fewer owners than copies, each owner has one. */
    private static String copies(ClusterStatus status) {
        long owners = status.members().stream().filter(Member::owner).count();
        return (owners < status.replicationFactor() ? owners + " of " : "")
                + status.replicationFactor()
                + (status.replicationFactor() == 1 ? " copy" : " copies");
    }

    /** Returns a line only if there is a problem, so that it is noticed. */
    private static String serves(NodeHealth health) {
        if (!health.ready()) {
            return "not ready, calls through the answering node (*) fail: " + health.reason() + "\n";
        }
        return health.writableShare() == 1
                ? ""
                : String.format(
                        Locale.ROOT,
                        "only %.0f %% of the files can be written: %s\n",
                        Math.floor(health.writableShare() * 100),
                        health.reason());
    }

    /** Any line of {@link #serves} has the problem already. */
    private static String keys(NodeHealth health) {
        return health.keyProblem().isEmpty() || !serves(health).isEmpty()
                ? ""
                : "warning: " + health.keyProblem() + "\n";
    }

    private static String localHealth(int score) {
        return score == 0
                ? ""
                : "local health " + score
                        + " of 8, where 0 is best: the node that answers has waited too long for other nodes. If they are "
                        + "alive, check the load and the network of this node\n";
    }

    /** A node that has not joined yet does not know who owns data. */
    private static boolean joined(ClusterStatus status) {
        return status.epoch() > 0;
    }

    private static void row(Table table, Member member, ClusterStatus status, String release) {
        NodeAddress address = member.address();
        boolean self = member.id().equals(status.self());
        boolean joined = joined(status);
        table.row(
                member.label() + (self ? " *" : ""),
                member.id().toString().substring(0, SHORT_ID),
                member.state().name().toLowerCase(Locale.ROOT) + (joined && !member.owner() ? ", owns nothing" : ""),
                member.zone().isEmpty() ? "-" : member.zone(),
                Integer.toString(member.weight()),
                joined ? String.format(Locale.ROOT, "%.1f %%", member.ringShare() * 100) : "-",
                Amounts.count(member.chunks()),
                Amounts.bytes(member.bytesUsed()),
                member.contact()
                        .map(contact -> Amounts.seconds(contact.sinceHeard().toNanos()))
                        .orElse("-"),
                member.contact()
                        .flatMap(Contact::roundTrip)
                        .map(time -> Amounts.millis(time.toNanos()))
                        .orElse("-"),
                Long.toString(member.incarnation()),
                release,
                address.host() + " http " + address.httpPort() + " gossip " + address.gossipPort() + " transfer "
                        + address.transferPort());
    }
}
