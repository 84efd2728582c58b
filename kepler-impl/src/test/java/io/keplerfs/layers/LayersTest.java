package io.keplerfs.layers;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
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

    /** The packages of this module that each package may use. Each may use kepler-api and itself. */
    private static final Map<String, List<String>> LAYERS = layers();

    private static final List<String> API = List.of("values", "spi", "admin");

    /** The packages of kepler-api that each of them may use. All but {@code values} may also use the root package. */
    private static final Map<String, List<String>> API_LAYERS = Map.of(
            "values",
            List.of(),
            "spi",
            List.of("values"),
            "settings",
            List.of("values", "spi"),
            "admin",
            List.of("values"),
            "lock",
            List.of("values"),
            "nio",
            List.of("values"),
            "jdbc",
            List.of());

    private static final List<String> ENTRY_POINTS = List.of("web", "http", "s3", "client", "spring");

    private static Map<String, List<String>> layers() {
        Map<String, List<String>> layers = new LinkedHashMap<>();
        layers.put("values", List.of());
        layers.put("spi", List.of());
        layers.put("settings", List.of());
        layers.put("admin", List.of());
        layers.put("lock", List.of());
        layers.put("junit", List.of());
        layers.put("nio", List.of());
        layers.put("jdbc", List.of());
        layers.put("fatal", List.of());
        layers.put("jfr", List.of());
        layers.put("micrometer", List.of());
        layers.put("loop", List.of());
        layers.put("wire", List.of());
        layers.put("listen", List.of());
        layers.put("tls", List.of());
        layers.put("lobby", List.of());
        layers.put("policy", List.of());
        layers.put("ring", List.of("wire"));
        layers.put("rpc", List.of("loop", "wire"));
        List<String> pure = List.of("loop", "wire", "ring", "rpc");
        layers.put("swim", List.of("loop", "wire", "lobby"));
        layers.put("tcp", List.of("loop", "wire", "lobby", "tls"));
        layers.put("disk", List.of("wire"));
        layers.put("memory", List.of("wire"));
        layers.put("json", List.of("wire"));
        layers.put("access", List.of("loop", "wire", "json"));
        layers.put("register", pure);
        layers.put("monitor", with(pure, "register"));
        layers.put("view", with(pure, "register", "monitor"));
        layers.put("replication", with(pure, "register", "view"));
        layers.put("repair", with(pure, "register", "view", "replication", "monitor"));
        layers.put("files", with(pure, "register", "view", "replication", "repair", "access"));
        layers.put("web", List.of("loop", "wire", "monitor"));
        layers.put("http", List.of("loop", "web", "access", "json", "wire", "monitor"));
        layers.put("s3", List.of("loop", "web", "access", "policy", "wire"));
        layers.put("client", List.of("access", "json", "wire", "listen", "tls"));
        layers.put("spring", List.of("node", "micrometer", "wire", "settings"));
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

    private static ArchRule mayUseOnly(String layer, List<String> allowed) {
        String[] forbidden = Stream.concat(LAYERS.keySet().stream(), Stream.of("node"))
                .filter(name -> !name.equals(layer)
                        && !name.equals("fatal")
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
        List<String> packages = MAIN.stream()
                .map(JavaClass::getPackageName)
                .filter(name -> !name.equals("io.keplerfs"))
                .map(name -> name.substring("io.keplerfs.".length()))
                .distinct()
                .collect(Collectors.toList());
        packages.removeAll(LAYERS.keySet());
        packages.remove("node");

        assertThat(packages).isEmpty();
    }

    @Test
    void noPackageIsInACycle() {
        slices().assignedFrom(EACH_PACKAGE).should().beFreeOfCycles().check(MAIN);
    }

    /** An application that stores files sees nothing of administration and locks. These packages call the root package. */
    @Test
    void theRootPackageUsesNeitherAdminNorLock() {
        noClasses()
                .that()
                .resideInAPackage("io.keplerfs")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.keplerfs.admin..", "io.keplerfs.lock..", "io.keplerfs.nio..")
                .check(MAIN);
    }

    /** The root package of the API is one of them. */
    private static final SliceAssignment EACH_PACKAGE = new SliceAssignment() {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
            return type.getPackageName().startsWith("io.keplerfs")
                    ? SliceIdentifier.of(type.getPackageName())
                    : SliceIdentifier.ignore();
        }

        @Override
        public String getDescription() {
            return "every package";
        }
    };

    private static final String[] API_PACKAGES = Stream.concat(
                    Stream.of("io.keplerfs"), API_LAYERS.keySet().stream().map(name -> "io.keplerfs." + name))
            .toArray(String[]::new);

    @Test
    void theApiUsesNoThirdPartyClasses() {
        classes()
                .that(resideInAnyPackage(API_PACKAGES))
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(API_PACKAGES)
                        .or(resideInAnyPackage("java..", "javax.sql..", "javax.crypto..", "org.jspecify..")))
                .check(MAIN);
    }

    private static final DescribedPredicate<JavaClass> BELOW_NODE = resideInAPackage("io.keplerfs..")
            .and(DescribedPredicate.not(resideInAPackage("io.keplerfs.node..")))
            // Stands above the node, as an application does.
            .and(DescribedPredicate.not(resideInAPackage("io.keplerfs.spring..")))
            // Supplies time and randomness to leases, the only part of kepler-api that acts by itself.
            .and(DescribedPredicate.describe(
                    "not LeaseEnvironment", type -> !type.getName().startsWith("io.keplerfs.lock.LeaseEnvironment")))
            // Names a temporary file beside the target of a download, on the caller's own disk.
            .and(DescribedPredicate.describe(
                    "not LocalFile", type -> !type.getName().equals("io.keplerfs.LocalFile")))
            // Pauses between retries on the thread of a blocking caller. No node runs it.
            .and(DescribedPredicate.describe(
                    "not the retries of PartSender", type -> !type.getName().equals("io.keplerfs.PartSender$Retries")))
            // Starts nodes for the tests of an application, and waits for them.
            .and(DescribedPredicate.not(resideInAPackage("io.keplerfs.junit..")))
            // Each runs blocking calls for the application on a thread of its own. No node runs them.
            .and(DescribedPredicate.describe(
                    "not the threads of change feeds and outboxes",
                    type -> !type.getName().equals("io.keplerfs.ChangeSubscription")
                            && !type.getPackageName().equals("io.keplerfs.jdbc")))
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
