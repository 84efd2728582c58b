package io.keplerfs.layers;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.inner.CurrentNotes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Checks the layers of docs/internals/architecture.md: which package may use which, and what no package below {@code node} may use. */
class LayersTest {
    private static final JavaClasses MAIN = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            // The tests of kepler-api come in a jar, where ArchUnit does not recognise them as tests.
            .withImportOption(location -> !location.contains("-tests.jar"))
            .withImportOption(location -> !location.contains("/spi/contract/"))
            .importPackages("io.keplerfs");

    private static final List<String> API = List.of("values", "spi", "admin");

    /** The packages of kepler-api that each of them may use. All but {@code values} may also use the root package. */
    private static final Map<String, List<String>> API_LAYERS = Map.ofEntries(
            entry("work", List.of()),
            entry("inner", List.of("values")),
            entry("text", List.of()),
            entry("values", List.of()),
            entry("spi", List.of("values")),
            entry("settings", List.of("values", "spi")),
            entry("admin", List.of("values")),
            entry("lock", List.of("values")),
            entry("nio", List.of("values", "folder", "lock")),
            entry("restore", List.of("admin", "values")),
            entry("folder", List.of("values", "restore")),
            entry("profile", List.of()),
            entry("jdbc", List.of("restore", "values")));

    /** The layers that each layer may use. A layer is a package with its children, and may also use kepler-api. */
    private static final Map<String, List<String>> LAYERS = layers();

    private static final List<String> ENTRY_POINTS =
            List.of("gateway.web", "gateway.http", "gateway.s3", "client", "spring");

    /**
     * The types below a layer's own package that other layers may use. All others are public only for their neighbours, and the
     * compiler cannot tell the difference.
     */
    private static final Map<String, String> USED_FROM_OUTSIDE = Map.ofEntries(
            entry("lock.file", "LeaseFile LeaseRecord Takeover"),
            entry("nio.memory", "ChannelMemory LocalBlocks"),
            entry("backend.disk.directory", "DiskOptions PrivateFiles"),
            entry(
                    "cluster.register.value",
                    "BallotWindow ChangeFunction ChangeResult HybridClock Ledger ListResult ReadResult RegisterValue Summary"
                            + " SpaceUse WriteFateResult WriteRequest"),
            entry("cluster.register.level6", "AcceptedWrites DeleteFindings FastWriteDoubts LateCopies SpentIds"),
            entry("cluster.view.policy", "Autopilot Candidacy DiskRules"),
            entry("cluster.view.release", "BackupDuty LevelStatus Release"),
            entry("cluster.repair.audit", "ManifestAudit PeriodicWalk Scrub VersionChunks"),
            entry("cluster.repair.compare", "AntiEntropy"),
            entry("cluster.repair.context", "RegisterPage RepairContext RetentionTimes UploadNeedCheck"),
            entry(
                    "cluster.repair.control",
                    "ChunkExplainer ForcedViewRelay RepairControlClient RepairControlServer ReplicationQueueControl"),
            entry("cluster.repair.loss", "LostRegisters MissingFileSearch MissingFilesRpc StandIns"),
            entry("cluster.repair.ownership", "Drain OwnershipChange RegisterMoveLimit"),
            entry(
                    "cluster.repair.redundancy",
                    "ComparisonDemands CopyReporter MissedWrites RedundancyCheck SoleHolders UniqueData"),
            entry("cluster.repair.space", "CompressionJob GarbageCollector Handover TombstoneSweep"),
            entry("files.cleanup", "ReplacedVersionCleanup"),
            entry("files.content", "EmbeddedFileSnapshot"),
            entry("files.admission", "NodeBudget"),
            entry("files.context", "ApplicationCalls Backup CallContext CallGate CallWatcher NodeContext StartupWait"),
            entry("files.expiry", "LifecycleRounds RuleSource VariantRounds"),
            entry("files.format", "SettingDigests"),
            entry("files.lookup", "SalvagedVersion SalvagedVersionReader"),
            entry(
                    "backup.cluster",
                    "BackupEnvironment BackupKeeper BackupPlan BackupSetup Lineage OwnCluster RestoreRecord"),
            entry("backup.site", "SourceNode"),
            entry("backup.config", "ClusterConfig SavedConfig"),
            entry("backup.imports", "ImportRun"),
            entry("gateway.http.call", "GatewayAccess GatewayOptions HealthCheck"),
            entry(
                    "gateway.web.message",
                    "BodyPipe BodyReceiver CollectedBody DiscardedBody GatewayLimits"
                            + " Problem RefusedRequestException Reply RequestText RequestValidator Sender TrustedProxies"),
            entry("node.host", "OptionalLibrary"));

    private static final int MOST_TOP_PACKAGES = 13;
    private static final int MOST_CLASSES_IN_A_PACKAGE = 40;

    private static Map<String, List<String>> layers() {
        Map<String, List<String>> layers = new LinkedHashMap<>();
        Stream.concat(API_LAYERS.keySet().stream().sorted(), Stream.of("junit"))
                .forEach(name -> layers.put(name, List.of()));
        layers.put("junit", List.of("folder"));
        layers.put("base.async", List.of());
        layers.put("base.ids", List.of());
        layers.put("base.wire", List.of());
        layers.put("base.net", List.of());
        layers.put("base.s3", List.of("base.wire"));
        layers.put("base.policy", List.of("base.wire"));
        layers.put("base.rules", List.of("base.async", "base.policy"));
        layers.put("base.encryption", List.of("base.async", "base.wire"));
        layers.put("base.notes", List.of("base.wire", "base.s3"));
        layers.put("base.expiry", List.of("base.async", "base.wire", "base.s3"));
        List<String> base = List.of(
                "base.async",
                "base.ids",
                "base.wire",
                "base.s3",
                "base.notes",
                "base.expiry",
                "base.policy",
                "base.rules");
        layers.put("backend.swim", with(base, "base.net"));
        layers.put("backend.tcp", with(base, "base.net"));
        layers.put("backend.disk", base);
        layers.put("backend.memory", base);
        layers.put("cluster.ring", List.of("base.wire"));
        layers.put("cluster.rpc", base);
        layers.put("cluster.run", base);
        List<String> pure = with(base, "cluster.ring", "cluster.rpc", "cluster.run");
        layers.put("cluster.register", pure);
        layers.put("cluster.monitor", with(pure, "cluster.register"));
        layers.put("cluster.view", with(pure, "cluster.register", "cluster.monitor"));
        List<String> owned = with(pure, "cluster.register", "cluster.view");
        layers.put("cluster.identity", owned);
        layers.put("cluster.replication", owned);
        layers.put("cluster.repair", with(owned, "cluster.replication", "cluster.monitor"));
        layers.put("cluster.autopilot", with(owned, "cluster.replication", "cluster.repair"));
        layers.put("json", List.of("base.wire"));
        layers.put("access", with(base, "json"));
        layers.put(
                "files", with(owned, "cluster.replication", "cluster.repair", "access", "restore", "base.encryption"));
        layers.put("client", with(base, "nio", "base.net", "access", "json"));
        // Of the registers, it only reads the time in a cursor. Of the encryption, it only knows the formats.
        layers.put("follow.targets", with(base, "base.net", "json", "client", "base.encryption"));
        layers.put("follow.feed", with(base, "follow.targets", "json", "lock", "restore", "cluster.register"));
        layers.put("follow.webhook", with(base, "follow.targets", "follow.feed", "json", "restore"));
        layers.put(
                "backup",
                with(
                        base,
                        "follow.targets",
                        "follow.feed",
                        "follow.webhook",
                        "base.net",
                        "json",
                        "client",
                        "lock",
                        "folder",
                        "restore",
                        "access",
                        "cluster.register",
                        "base.encryption"));
        layers.put("gateway.web", with(base, "cluster.monitor"));
        layers.put("gateway.http", with(base, "gateway.web", "access", "json", "cluster.monitor"));
        layers.put("gateway.s3", with(base, "gateway.web", "access", "base.encryption"));
        layers.put("micrometer", List.of("node"));
        layers.put(
                "spring", List.of("node", "micrometer", "base.wire", "json", "settings", "spi", "nio", "jdbc", "lock"));
        return layers;
    }

    private static List<String> with(List<String> some, String... more) {
        return Stream.concat(some.stream(), Stream.of(more)).toList();
    }

    @TestFactory
    Stream<DynamicTest> eachPackageUsesOnlyLowerLayers() {
        return LAYERS.entrySet().stream()
                .map(layer -> DynamicTest.dynamicTest(
                        layer.getKey(),
                        () -> mayUseOnly(layer.getKey(), layer.getValue()).check(MAIN)));
    }

    /** Entry points see what an application sees, and no SPI. */
    private static List<String> apiOf(String layer) {
        return API_LAYERS.getOrDefault(layer, ENTRY_POINTS.contains(layer) ? List.of("values", "admin") : API);
    }

    /** Every layer may use the readers in {@code text}, the retries in {@code work}, and the requests in {@code inner}. */
    private static ArchRule mayUseOnly(String layer, List<String> allowed) {
        String[] forbidden = Stream.concat(LAYERS.keySet().stream(), Stream.of("node"))
                .filter(name -> !name.equals(layer)
                        && !name.equals("text")
                        && !name.equals("work")
                        && !name.equals("inner")
                        && !allowed.contains(name)
                        && !apiOf(layer).contains(name))
                .map(name -> "io.keplerfs." + name + "..")
                .toArray(String[]::new);
        return noClasses()
                .that()
                .resideInAPackage("io.keplerfs." + layer + "..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(forbidden)
                .allowEmptyShould(true);
    }

    @Test
    void everyPackageBelongsToALayer() {
        assertThat(MAIN.stream()
                        .filter(LayersTest::isTopLevel)
                        .map(LayersTest::packageOf)
                        .filter(name -> !name.isEmpty() && layerOf(name).isEmpty()))
                .isEmpty();
    }

    @Test
    void noPackageUsesItsParent() {
        assertThat(dependencies()
                        .filter(use -> !packageOf(use.getTargetClass()).isEmpty())
                        .filter(use ->
                                packageOf(use.getOriginClass()).startsWith(packageOf(use.getTargetClass()) + "."))
                        .map(Dependency::getDescription))
                .isEmpty();
    }

    @Test
    void theInsideOfALayerStaysInside() {
        assertThat(dependencies().filter(LayersTest::reachesInside).map(Dependency::getDescription))
                .isEmpty();
    }

    private static boolean reachesInside(Dependency use) {
        JavaClass target = use.getTargetClass().getBaseComponentType();
        String inner = packageOf(target);
        String layer = layerOf(inner);
        String topLevelName = target.getName().replaceAll(".*\\.|\\$.*", "");
        return !layer.equals(inner)
                && !layer.equals(layerOf(packageOf(use.getOriginClass())))
                && !List.of(USED_FROM_OUTSIDE.getOrDefault(inner, "").split(" "))
                        .contains(topLevelName);
    }

    @Test
    void thePackagesOfThisModuleAreFewAndSmall() {
        Map<String, Long> sizes = MAIN.stream()
                .filter(LayersTest::isTopLevel)
                .map(LayersTest::packageOf)
                .filter(name -> !name.isEmpty() && !API_LAYERS.containsKey(layerOf(name)) && !name.equals("junit"))
                .collect(Collectors.groupingBy(name -> name, Collectors.counting()));

        assertThat(sizes)
                .allSatisfy(
                        (name, classes) -> assertThat(classes).as(name).isLessThanOrEqualTo(MOST_CLASSES_IN_A_PACKAGE));
        assertThat(sizes.keySet().stream().map(name -> name.split("\\.")[0]).distinct())
                .hasSizeLessThanOrEqualTo(MOST_TOP_PACKAGES);
    }

    private static Stream<Dependency> dependencies() {
        return MAIN.stream()
                .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                .filter(use -> use.getTargetClass().getPackageName().startsWith("io.keplerfs"));
    }

    private static boolean isTopLevel(JavaClass type) {
        return type.isTopLevelClass() && !type.getSimpleName().equals("package-info");
    }

    /** The name below {@code io.keplerfs}. It is empty for the root package of the API. */
    private static String packageOf(JavaClass type) {
        return type.getPackageName().replaceFirst("io\\.keplerfs\\.?", "");
    }

    /** Empty if the package belongs to none. */
    private static String layerOf(String packageName) {
        return Stream.concat(LAYERS.keySet().stream(), Stream.of("node"))
                .filter(layer -> (packageName + ".").startsWith(layer + "."))
                .findFirst()
                .orElse("");
    }

    @Test
    void noPackageIsInACycle() {
        slices().assignedFrom(EACH_PACKAGE)
                .should()
                .beFreeOfCycles()
                .ignoreDependency(KeplerNode.class, NodeAdmin.class)
                .ignoreDependency(KeplerCluster.class, ClusterAdmin.class)
                .check(MAIN);
    }

    /** The rule for packages cannot see this cycle, because it takes the root package and {@code inner} for one. */
    @Test
    void waitingAndNotesStayBelowTheBucket() {
        noClasses()
                .that()
                .belongToAnyOf(Waiting.class, CurrentNotes.class)
                .should()
                .transitivelyDependOnClassesThat()
                .belongToAnyOf(Bucket.class)
                .check(MAIN);
    }

    /** An application that stores files sees nothing of administration and locks but {@code admin()}. These packages call the root package. */
    @Test
    void theRootPackageUsesNeitherAdminNorLock() {
        noClasses()
                .that()
                .resideInAPackage("io.keplerfs")
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                                "io.keplerfs.admin..",
                                "io.keplerfs.lock..",
                                "io.keplerfs.nio..",
                                "io.keplerfs.folder..")
                        .and(DescribedPredicate.not(
                                JavaClass.Predicates.belongToAnyOf(NodeAdmin.class, ClusterAdmin.class))))
                .check(MAIN);
    }

    /** The root package of the API is one of them, together with {@code inner}, which is its hidden half. */
    private static final SliceAssignment EACH_PACKAGE = new SliceAssignment() {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
            return type.getPackageName().startsWith("io.keplerfs")
                    ? SliceIdentifier.of(type.getPackageName().replace("io.keplerfs.inner", "io.keplerfs"))
                    : SliceIdentifier.ignore();
        }

        @Override
        public String getDescription() {
            return "every package";
        }
    };

    private static final String[] API_PACKAGES = Stream.concat(
                    Stream.of("io.keplerfs"), API_LAYERS.keySet().stream().map(name -> "io.keplerfs." + name + ".."))
            .toArray(String[]::new);

    @Test
    void theApiUsesNoThirdPartyClasses() {
        classes()
                .that(resideInAnyPackage(API_PACKAGES))
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(API_PACKAGES)
                        .or(resideInAnyPackage(
                                "java..", "javax.sql..", "javax.crypto..", "javax.xml..", "org.jspecify..")))
                .check(MAIN);
    }

    private static final DescribedPredicate<JavaClass> BELOW_NODE = resideInAPackage("io.keplerfs..")
            .and(DescribedPredicate.not(resideInAPackage("io.keplerfs.node..")
                    .and(DescribedPredicate.not(resideInAPackage("io.keplerfs.node.jfr")))))
            // Stands above the node, as an application does.
            .and(DescribedPredicate.not(resideInAPackage("io.keplerfs.spring..")))
            // Supplies time and randomness to leases, which act by themselves.
            .and(DescribedPredicate.describe(
                    "not LeaseEnvironment", type -> !type.getName().startsWith("io.keplerfs.lock.LeaseEnvironment")))
            // Does the same for file systems.
            .and(DescribedPredicate.describe(
                    "not ProcessEnvironment",
                    type -> !type.getName().equals("io.keplerfs.nio.protocol.ProcessEnvironment")))
            // Names a temporary file beside the target of a download, on the caller's own disk.
            .and(DescribedPredicate.describe(
                    "not LocalFile", type -> !type.getName().equals("io.keplerfs.LocalFile")))
            // Dates a response of the application's own web server.
            .and(DescribedPredicate.describe(
                    "not HttpAnswer", type -> !type.getName().equals("io.keplerfs.HttpAnswer")))
            // Pauses between retries on the thread of a blocking caller. No node runs it.
            .and(DescribedPredicate.describe(
                    "not the retries of PartSender", type -> !type.getName().equals("io.keplerfs.PartSender$Time")))
            // Polls on the thread of a blocking caller, until its timeout. No node runs it.
            .and(DescribedPredicate.describe(
                    "not RepairWait", type -> !type.getName().equals("io.keplerfs.admin.RepairWait")))
            // Waits for another process of the machine, before a store opens.
            .and(DescribedPredicate.describe(
                    "not DirectoryLock", type -> !type.getName().endsWith(".DirectoryLock")))
            // Starts nodes for the tests of an application, and waits for them.
            .and(DescribedPredicate.not(resideInAPackage("io.keplerfs.junit..")))
            // Makes the threads that node and those below ask for.
            .and(DescribedPredicate.describe(
                    "not IsolatedThreads", type -> !type.getName().equals("io.keplerfs.work.IsolatedThreads")))
            // Each runs blocking calls for the application on a thread of its own. No node runs them.
            .and(DescribedPredicate.describe(
                    "not the threads of change feeds, outboxes and folders",
                    type -> !type.getName().equals("io.keplerfs.ChangeSubscription")
                            && !type.getPackageName().matches("io.keplerfs.(jdbc|folder)")))
            .as("classes below node");

    @TestFactory
    Stream<DynamicTest> timeRandomnessAndThreadsAreArguments() {
        return Stream.of(
                        call(System.class, "nanoTime"),
                        call(System.class, "currentTimeMillis"),
                        call(java.util.UUID.class, "randomUUID"),
                        call(Thread.class, "sleep"),
                        call(java.util.concurrent.ThreadLocalRandom.class, "current"),
                        call(Math.class, "random"),
                        call(java.time.Instant.class, "now"),
                        call(java.time.Clock.class, "systemUTC"),
                        made(java.util.Random.class),
                        made(java.security.SecureRandom.class),
                        made(Thread.class),
                        used(java.util.concurrent.Executors.class),
                        used(java.util.concurrent.ForkJoinPool.class),
                        used(java.util.Timer.class))
                .map(rule -> DynamicTest.dynamicTest(rule.getDescription(), () -> rule.check(MAIN)));
    }

    /** The workers of a folder serve one call and end with it, so they may inherit from their caller. */
    @Test
    void everyThreadIsIsolatedFromItsCreator() {
        noClasses()
                .that()
                .haveNameNotMatching(".*\\.(IsolatedThreads|FolderRun)")
                .should()
                .callConstructorWhere(DescribedPredicate.describe(
                        "new Thread",
                        (com.tngtech.archunit.core.domain.JavaConstructorCall call) ->
                                call.getTargetOwner().isAssignableTo(Thread.class)))
                .check(MAIN);
    }

    private static ArchRule call(Class<?> owner, String method) {
        return noClasses()
                .that(BELOW_NODE)
                .should()
                .callMethodWhere(DescribedPredicate.describe(
                        owner.getSimpleName() + "." + method,
                        (com.tngtech.archunit.core.domain.JavaMethodCall call) ->
                                call.getTargetOwner().isEquivalentTo(owner)
                                        && call.getName().equals(method)))
                .as("no " + owner.getSimpleName() + "." + method + " below node");
    }

    private static ArchRule made(Class<?> type) {
        return noClasses()
                .that(BELOW_NODE)
                .should()
                .callConstructorWhere(DescribedPredicate.describe(
                        "new " + type.getSimpleName(),
                        (com.tngtech.archunit.core.domain.JavaConstructorCall call) ->
                                call.getTargetOwner().isEquivalentTo(type)))
                .as("no new " + type.getSimpleName() + " below node");
    }

    private static ArchRule used(Class<?> type) {
        return noClasses()
                .that(BELOW_NODE)
                .should()
                .dependOnClassesThat()
                .areAssignableTo(type)
                .as("no " + type.getSimpleName() + " below node");
    }
}
