package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.CaseFormat;
import com.google.common.base.Throwables;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.KeplerOptions;
import io.keplerfs.TlsFiles;
import io.keplerfs.backend.disk.DiskFixture;
import io.keplerfs.backend.disk.DiskStore;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.ClassUtils;
import org.springframework.util.unit.DataSize;

/** Checks the properties, their metadata and the builder against each other, and what a bad property is answered with. */
class NodePropertiesTest {
    private static final String SECRET = "q7wm2xk4hd6vbn3zr5tyl2pf";

    /** These take objects, so a customizer sets them. */
    private static final Set<String> ONLY_IN_CODE = Set.of(
            "leaveByDefault",
            "build",
            "set",
            "transport",
            "membership",
            "store",
            "callbackExecutor",
            "openStore",
            "chunkStorage",
            "wrapStore",
            "wrapTransport",
            "wrapMembership",
            "seedProvider",
            "encryptionKeys",
            // The same setting as kepler.s3.key-file.
            "encryptionKeyFile");

    private static KeplerOptions options(String... properties) {
        MockEnvironment environment = Applications.environment(properties);
        PropertyNames.check(environment);
        KeplerOptions options = NodeProperties.builder(new KeplerProperties(environment), environment)
                .build();
        return NodeProperties.checkLabel(options, environment);
    }

    private static List<JsonObject> metadata() throws IOException {
        String json = Files.readString(Path.of("src/main/resources/META-INF/spring-configuration-metadata.json"));
        return JsonParser.parseString(json).getAsJsonObject().getAsJsonArray("properties").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .filter(property -> text(property, "name").startsWith("kepler."))
                .toList();
    }

    private static String text(JsonObject property, String field) {
        return property.get(field).getAsString();
    }

    private static Stream<Method> setters() {
        return Stream.of(KeplerOptions.Builder.class.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()) && !ONLY_IN_CODE.contains(method.getName()))
                // Its properties have names that the user chooses. A test of its own has them.
                .filter(method -> !method.getName().equals("targets"))
                .filter(method -> !method.getName().equals("toString"));
    }

    private static String nameOf(Method setter) {
        return CaseFormat.LOWER_CAMEL.to(CaseFormat.LOWER_HYPHEN, setter.getName());
    }

    @Test
    void everyMethodOfTheBuilderHasAProperty() {
        assertThat(NodeProperties.SETTINGS.stream()
                        .map(setting -> setting.name().split("\\.")[0]))
                .hasSameElementsAs(setters().map(NodePropertiesTest::nameOf).toList());
    }

    @Test
    void theMetadataDescribesEveryPropertyWithTheTypeOfTheBuilder() throws IOException {
        Map<String, String> types = metadata().stream()
                .collect(Collectors.toMap(entry -> text(entry, "name"), entry -> text(entry, "type")));
        assertThat(types.keySet()).containsExactlyInAnyOrderElementsOf(PropertyNames.ALL);
        setters()
                .filter(setter -> !setter.isVarArgs() && types.containsKey("kepler." + nameOf(setter)))
                .forEach(setter -> {
                    Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(setter.getParameterTypes()[0]);
                    Class<?> expected = setter.getName().contains("Bytes")
                            ? DataSize.class
                            : type == Path.class ? String.class : type;
                    assertThat(types.get("kepler." + nameOf(setter)))
                            .as(setter.getName())
                            .startsWith(expected.getName());
                });
    }

    @Test
    void onlyAPortThatAPropertyNamesCountsAsAskedFor() {
        assertThat(options().expectsOtherNodes()).isFalse();
        assertThat(options("kepler.gossip-port=4000").expectsOtherNodes()).isTrue();
    }

    @Test
    void aValueThatJavaCouldNotDecodeIsRefusedByName() {
        for (String name : List.of("kepler.zone", "kepler.seeds", "kepler.cluster-secret")) {
            assertThatThrownBy(() -> options(name + "=M\ufffdller-k5v2q7c4m3x6a2bdq7c4"))
                    .hasMessageContainingAll(name, "could not decode")
                    .hasMessageNotContaining("ller-");
        }
    }

    @Test
    void aTargetMayShareABucketWithoutVersionsAndUseARole() {
        KeplerOptions options = options(
                "kepler.targets.offsite.kind=s3",
                "kepler.targets.offsite.url=https://s3.example.com",
                "kepler.targets.offsite.credentials=aws",
                "kepler.targets.offsite.prefix=shop",
                "kepler.targets.offsite.history=false");

        assertThat(options.targets())
                .containsExactly(Target.s3WithAwsCredentials("offsite", "https://s3.example.com")
                        .withPrefix("shop")
                        .withHistory(false));
    }

    @Test
    void targetsHaveTheFieldsOfTheirFile() {
        String[] offsite = {
            "kepler.targets.offsite.kind=s3",
            "kepler.targets.offsite.url=https://s3.example.com",
            "kepler.targets.offsite.access-key-id=id",
            "kepler.targets.offsite.secretAccessKey=TOP-SECRET",
            "kepler.targets.offsite.buckets[0]=photos",
            "kepler.targets.offsite.buckets[1]=logs-*"
        };

        assertThat(options(offsite).targets())
                .containsExactly(Target.s3("offsite", "https://s3.example.com", "id", "TOP-SECRET")
                        .withBuckets(List.of("photos", "logs-*")));
        assertThat(offsite)
                .filteredOn(line -> PropertyNames.isSecret(line.split("=", 2)[0]))
                .hasSize(2);
        offsite[2] = "kepler.targets.offsite.user=id";
        assertThatThrownBy(() -> options(offsite))
                .hasMessageContaining("target 'offsite': the kind s3 has no field 'user'")
                .hasMessageNotContaining("TOP-SECRET");
        assertThatThrownBy(() -> options("kepler.targets.offsite=s3")).hasMessageContaining("is no property");
    }

    @Test
    void theDefaultsOfTheMetadataAreTheRealOnes() throws IOException {
        String[] defaults = metadata().stream()
                .filter(entry -> entry.has("defaultValue"))
                .map(entry -> text(entry, "name") + "=" + text(entry, "defaultValue"))
                .toArray(String[]::new);
        assertThat(options(defaults)).hasToString(options().toString());
    }

    @Test
    void eachPropertySetsTheOptionOfItsName() {
        String properties = """
                label=a dataDirectory=here seeds=x:1,y:2 expectedNodes=2 bindHost=0.0.0.0 advertiseHost=a.example
                httpPort=1 gossipPort=2 transferPort=3 replicationFactor=5 chunkSizeBytes=65536 inlineLimitBytes=7 zone=z weight=9
                rebalanceBytesPerSecond=1000001 allowInsecureNetwork=true evictAfter=PT6S replaceSameLabel=false minimumOwners=4
                conflictRetention=PT7S collectAfter=PT8S trashRetention=PT9S fsync=false network=WAN probeInterval=PT11S
                probeTimeout=PT10S compress=true""";
        List<String> lines = List.of(properties.split("\\s+"));
        KeplerOptions options =
                options(lines.stream().map(line -> "kepler." + line).toArray(String[]::new));
        assertThat(options.toString().lines()).containsAll(lines);
    }

    @Test
    void groupsListsAndUnitsAreRead() {
        KeplerOptions options = options(
                "kepler.cluster-secrets[0]=" + SECRET,
                "kepler.cluster-secrets[1]=old" + SECRET,
                "kepler.chunk-size-bytes=1MB",
                "kepler.http-tls.certificate=a",
                "kepler.http-tls.key=b",
                "kepler.node-tls.certificate=c",
                "kepler.node-tls.key=d",
                "kepler.node-tls.authorities=e",
                "kepler.http-access.auth=open",
                "kepler.http-access.hosts=h",
                "kepler.trusted-proxies=10.0.0.0/8,::1",
                "kepler.http-access.origins=https://o",
                "kepler.http-access.audit-writes=true");
        assertThat(options.clusterSecrets()).containsExactly(SECRET, "old" + SECRET);
        assertThat(options.chunkSizeBytes()).isEqualTo(1 << 20);
        assertThat(options.trustedProxies()).containsExactly("10.0.0.0/8", "::1");
        assertThat(options.httpTls()).contains(new TlsFiles(Path.of("a"), Path.of("b"), Optional.empty()));
        assertThat(options.nodeTls()).contains(new TlsFiles(Path.of("c"), Path.of("d"), Optional.of(Path.of("e"))));
        assertThat(options.httpAccess())
                .isEqualTo(new HttpAccess(
                        Optional.of(HttpAccess.Auth.OPEN), List.of("h"), List.of("https://o"), false, true));
    }

    @Test
    void propertiesTakeTheSpellingsOfVariables() {
        assertThat(options(
                        "kepler.label='a'",
                        "kepler.s3.domains[0]=S3.example.com",
                        "kepler.s3.web-domains[0]=web.example.com",
                        "kepler.s3.port=any",
                        "kepler.seeds=a;b:4000",
                        "kepler.evict-after=1h 30m",
                        "kepler.chunk-size-bytes=2 MiB",
                        "kepler.http-access.audit-writes=writes",
                        "kepler.buckets=docs/"))
                .hasToString(options(
                                "kepler.label=a",
                                "kepler.s3.domains=s3.example.com",
                                "kepler.s3.web-domains=web.example.com",
                                "kepler.s3.port=0",
                                "kepler.seeds=a:4000,b:4000",
                                "kepler.evict-after=90m",
                                "kepler.chunk-size-bytes=2MB",
                                "kepler.http-access.audit-writes=true",
                                "kepler.buckets=docs")
                        .toString());
        assertThat(options("kepler.label=a", "kepler.evict-after=90M"))
                .hasToString(options("kepler.label=a", "kepler.evict-after=90m").toString());
        assertThat(options("kepler.cluster-secret=" + SECRET + ",old" + SECRET).clusterSecrets())
                .containsExactly(SECRET, "old" + SECRET);
    }

    @Test
    void aDataDirectoryKeepsItsLabelUnlessAnotherIsChosen(@TempDir Path data) throws IOException {
        DiskStore.open(DiskFixture.options(data, "first", () -> 0)).close();
        MockEnvironment environment = new MockEnvironment()
                .withProperty("HOSTNAME", "second")
                .withProperty("kepler.data-directory", data.toString());
        Supplier<String> label = () -> new NodeConfiguration()
                .keplerOptions(
                        new KeplerProperties(environment),
                        environment,
                        new DefaultListableBeanFactory().getBeanProvider(KeplerOptionsCustomizer.class),
                        new DefaultListableBeanFactory())
                .label();

        assertThat(label.get()).isEqualTo("first");
        environment.setProperty("kepler.label", "second");
        assertThat(label.get()).isEqualTo("second");
    }

    @Test
    void theLabelIsTheHostNameOrElseTheNameOfTheApplication() {
        assertThat(options("HOSTNAME=pod-1", "spring.application.name=shop", "kepler.seeds=a:1")
                        .label())
                .isEqualTo("pod-1");
        assertThat(options("spring.application.name=My Shop").label()).isEqualTo("My-Shop");
    }

    @Test
    void environmentVariablesSetPropertiesAndThoseOfKubernetesAreIgnored() {
        MockEnvironment environment = new MockEnvironment();
        environment
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource(
                        StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                        Map.of(
                                "KEPLER_PORT",
                                "tcp://10.0.0.1:3000",
                                "KEPLER_CLUSTER_SECRET",
                                SECRET,
                                "KEPLER_SEEDS",
                                "a:1,b:2")));
        PropertyNames.check(environment);
        KeplerOptions options = NodeProperties.builder(new KeplerProperties(environment), environment)
                .build();
        assertThat(options.clusterSecret()).contains(SECRET);
        assertThat(options.seeds()).containsExactly("a:1", "b:2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            kepler.gossip-port=70000     | kepler.gossip-port is 70000, allowed are 0 to 65535
            kepler.weight=heavy          | kepler.weight is invalid: 'heavy' is not a whole number
            kepler.network=moon          | 'moon' is not one of [local, lan, wan]
            kepler.trash-retention=6M | '6M' is ambiguous
            kepler.collect-after=1d6M | '1d6M' is ambiguous
            kepler.conflict-retention=1M | '1M' is ambiguous
            kepler.trash-retention=86400 | '86400' is not a time with a unit
            kepler.chunk-size-bytes=4100MB | kepler.chunk-size-bytes is invalid
            kepler.seeds=a/b             | kepler.seeds is invalid: seed 'a/b' is not host:gossip_port
            kepler.seeds=a:1             | Set kepler.label
            kepler.zone=${ZONE}          | kepler.zone is invalid: Could not resolve placeholder 'ZONE'
            kepler.http-tls.key=k        | Only some of kepler.http-tls.certificate, kepler.http-tls.key are set
            kepler.gosip-port=1          | The most similar one is kepler.gossip-port
            kepler.data-dir=d            | The most similar one is kepler.data-directory
            kepler.secret=s              | The most similar one is kepler.cluster-secret.
            kepler.label[0]=a            | kepler.label[0] (
            """)
    void aBadPropertyIsNamed(String property, String expected) {
        assertThatThrownBy(() -> options(property))
                .satisfies(failure -> assertThat(Applications.analysis(failure)).contains(expected));
    }

    @ParameterizedTest
    @ValueSource(strings = {"hush", "hush-hush-hush-hush${UNSET}", "${THE_SECRET_OF_THE_CLUSTER_hush}"})
    void aShortSecretOrAnUnresolvedPlaceholderIsRefusedAndNotPrinted(String secret) {
        assertThatThrownBy(() -> options("kepler.cluster-secret=" + secret))
                .satisfies(failure -> assertThat(Throwables.getStackTraceAsString(failure))
                        .contains("kepler.cluster-secret is invalid")
                        .doesNotContain("hush"));
    }
}
