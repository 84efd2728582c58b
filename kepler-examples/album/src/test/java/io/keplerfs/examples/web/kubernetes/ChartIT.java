package io.keplerfs.examples.web.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Renders the chart with the real {@code helm}. The links lead to what went wrong in charts for MinIO and Garage. */
class ChartIT {
    private static final String MONITORED = "monitoring.enabled=true,monitoring.accessKey.name=scraper";
    private static final String NGINX = "nginx.ingress.kubernetes.io/";

    @Test
    void daemonYamlIsTheChartWithItsDefaults() throws Exception {
        assertThat(Manifest.read(Workload.MANIFESTS.resolve("daemon.yaml")))
                .as("daemon.yaml, which .ci/write-daemon-manifest writes")
                .isEqualTo(Manifest.parse(helm("template kepler chart")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            nodes=2                                           | Set at least 3
            replicas=5                                        | replicas
            storage.size=100GB                                | size
            storage.size=1Gi                                  | Set at least 2Gi
            resources.limits.memory=1024m                     | Set at least 512Mi
            resources.requests.memory=1.5Gi                   | above the limit
            settings.CLUSTER_SECRET_FILE=x                    | Use the value clusterSecret
            settings.HTTP_PORT=80                             | its own HTTP_PORT
            settings.A=1,secretFiles.A.name=a,secretFiles.A.key=a | set twice
            settings.INITIAL_KEY_ID=app                       | Set both
            settings.REPLICATION_FACTOR=2                     | Set 3 to 7
            settings.REPLICATION_FACTOR=5                     | no more than nodes
            secretSettings.A.name=a                           | key
            secretFiles.INITIAL_KEY_SECRET.name=a,secretFiles.INITIAL_KEY_SECRET.key=a | Move it to secretSettings
            podLabels.app=a                                   | Remove it from podLabels
            zones.podLabel=a,settings.ZONE=a                  | Keep one
            s3.port=5000                                      | Choose another port
            ingress.s3Host=a                                  | Set s3.enabled
            ingress.s3Host=a,ingress.host=a,s3.enabled=true   | its own host
            ingress.host=https://a                            | host
            ingress.className=nginx                           | has no host
            monitoring.enabled=true                           | would refuse Prometheus
            monitoring.enabled=true,settings.PUBLIC_METRICS=true,tls.secretName=a | serverName
            monitoring.rules=alerts.yaml                      | --set-file
            nodes=3 --set-file monitoring.rules=monitoring/alerts.yaml | Set monitoring.enabled
            nodes=3 --set-json image.tag=1.0                  | string
            """)
    void valuesThatCannotWorkAreRefused(String values, String remedy) {
        assertThatThrownBy(() -> render(values)).hasMessageContaining(remedy);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1st", "files.prod", "a-name-of-forty-six-characters-is-one-too-long"})
    void aReleaseNameThatKubernetesCannotUseIsRefused(String name) {
        assertThatThrownBy(() -> helm("template " + name + " chart")).hasMessageContaining("another release name");
    }

    @Test
    void twoReleasesInOneNamespaceShareNothing() throws Exception {
        String objects = helm("template files chart --set ingress.host=a," + MONITORED);

        assertThat(objects).contains("files-kepler:4000").doesNotContain("app: kepler", "\"kepler", " kepler-");
        assertThat(Manifest.parse(objects).items())
                .allMatch(object -> object.at("metadata.name").text().startsWith("files-kepler"));
    }

    /** https://github.com/helm/charts/issues/7803 and https://github.com/goharbor/harbor-operator/issues/914 */
    @Test
    void aNewVersionOfTheChartChangesOnlyTheImage(@TempDir Path folder) throws Exception {
        helm("package chart --version 9.0.0 --app-version 9.0.0 --destination " + folder);

        assertThat(helm("template kepler " + folder.resolve("kepler-9.0.0.tgz")))
                .isEqualTo(helm("template kepler chart").replace("image: kepler:1", "image: kepler:9.0.0"));
    }

    @ParameterizedTest
    @CsvSource({"3, 3", "5, 3", "6, 4", "9, 5"})
    void twoHalvesOfTheNodesCannotBothBootstrap(int nodes, String expected) throws Exception {
        Manifest objects = render("nodes=" + nodes);
        Manifest source = variable(objects, "EXPECTED_NODES").at("valueFrom.configMapKeyRef");
        assertThat(objects.item("metadata.name", source.at("name").text())
                        .at("data")
                        .field(source.at("key").text())
                        .text())
                .isEqualTo(expected);
    }

    @Test
    void moreNodesRestartNoPod() throws Exception {
        assertThat(render("nodes=6").item("kind", "StatefulSet").at("spec.template"))
                .isEqualTo(render("nodes=5").item("kind", "StatefulSet").at("spec.template"));
    }

    @Test
    void valuesFitThePodsToAManagedCluster() throws Exception {
        Manifest objects = render(
                "podLabels.team=shop,priorityClassName=high,serviceAccountName=files,zones.spread=true,zones.podLabel=zone,ingress.host=a,"
                        + MONITORED + " --set-json podSecurityContext.runAsUser=1000680000 --namespace shop");
        Manifest set = objects.item("kind", "StatefulSet");

        assertThat(objects.items())
                .allMatch(object -> object.at("metadata.namespace").text().equals("shop"));
        assertThat(set.at("spec.template.metadata.labels").value()).isEqualTo(Map.of("app", "kepler", "team", "shop"));
        assertThat(first(set.at("spec.volumeClaimTemplates")).at("kind").text()).isEqualTo("PersistentVolumeClaim");
        assertThat(pod(objects).at("securityContext.runAsUser").text()).isEqualTo("1000680000");
        assertThat(pod(objects).at("priorityClassName").text()).isEqualTo("high");
        assertThat(pod(objects).at("serviceAccountName").text()).isEqualTo("files");
        assertThat(pod(objects)
                        .at("topologySpreadConstraints")
                        .item("topologyKey", "topology.kubernetes.io/zone")
                        .exists())
                .isTrue();
        assertThat(variable(objects, "ZONE").at("valueFrom.fieldRef.fieldPath").text())
                .isEqualTo("metadata.labels['zone']");
        assertThat(pod(render("platformAssignsUser=true")).at("securityContext").keys())
                .containsExactlyInAnyOrder("runAsNonRoot", "fsGroupChangePolicy", "seccompProfile");
    }

    /** https://github.com/helm/charts/issues/10566 */
    @Test
    void withTlsEveryCallerUsesHttps() throws Exception {
        Manifest objects = render("tls.secretName=a,ingress.host=a,monitoring.tlsConfig.serverName=a," + MONITORED);

        for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
            assertThat(container(objects).at(probe + ".httpGet.scheme").text()).isEqualTo("HTTPS");
        }
        assertThat(scrape(objects).at("scheme").text()).isEqualTo("https");
        Manifest annotations = objects.item("kind", "Ingress").at("metadata.annotations");
        assertThat(annotations.field(NGINX + "backend-protocol").text()).isEqualTo("HTTPS");
    }

    /** https://github.com/helm/charts/issues/23041 */
    @Test
    void valuesReachTheStatefulSet() throws Exception {
        Manifest objects = render("image.pullSecrets={registry},nodeSelector.disk=ssd,tolerations[0].key=storage,"
                + "storage.className=fast,storage.size=1.5Ti,resources.limits.memory=4Gi");
        Manifest claim = first(objects.item("kind", "StatefulSet").at("spec.volumeClaimTemplates"));

        assertThat(first(pod(objects).at("imagePullSecrets")).at("name").text()).isEqualTo("registry");
        assertThat(first(pod(objects).at("tolerations")).at("key").text()).isEqualTo("storage");
        assertThat(pod(objects).at("nodeSelector.disk").text()).isEqualTo("ssd");
        assertThat(container(objects).at("resources.limits.memory").text()).isEqualTo("4Gi");
        assertThat(claim.at("spec.storageClassName").text()).isEqualTo("fast");
        assertThat(claim.at("spec.resources.requests.storage").text()).isEqualTo("1.5Ti");
    }

    @Test
    void numbersAndBooleansArriveAsTheyWereWritten() throws Exception {
        Manifest objects = render(
                "settings.COMPRESS=false --set-json settings.TRASH_RETENTION_S=2592000 --set-string image.tag=20270101");

        assertThat(variable(objects, "COMPRESS").at("value").value()).isEqualTo("false");
        assertThat(variable(objects, "TRASH_RETENTION_S").at("value").value()).isEqualTo("2592000");
        assertThat(container(objects).at("image").text()).isEqualTo("kepler:20270101");
    }

    /** https://github.com/khairul169/garage-webui/pull/46 */
    @Test
    void secretsStayOutOfTheValuesAndTheRelease() throws Exception {
        Manifest objects = render("clusterSecret.name=own,secretSettings.A.name=app,secretSettings.A.key=a");

        assertThat(objects.item("kind", "Secret").exists()).isFalse();
        assertThat(variable(objects, "CLUSTER_SECRET")
                        .at("valueFrom.secretKeyRef.name")
                        .text())
                .isEqualTo("own");
        assertThat(variable(objects, "A").at("valueFrom.secretKeyRef").value())
                .isEqualTo(Map.of("name", "app", "key", "a"));
    }

    /** https://github.com/bitnami/charts/pull/7480 */
    @Test
    void eachHostOfTheIngressLeadsToItsOwnPortAndTakesLargeFiles() throws Exception {
        Manifest objects = render("s3.enabled=true,s3.port=3900,ingress.host=files,ingress.s3Host=s3");
        Manifest ingress = objects.item("kind", "Ingress");

        Map.of("files", 3000, "s3", 3900).forEach((host, expected) -> {
            Manifest backend = first(ingress.at("spec.rules").item("host", host).at("http.paths"))
                    .at("backend.service");
            Manifest service = objects.item("metadata.name", backend.at("name").text());
            Manifest port = service.at("spec.ports")
                    .item("name", backend.at("port.name").text());
            assertThat(Probe.port(container(objects), port.at("targetPort"))).isEqualTo(expected);
        });
        assertThat(ingress.at("metadata.annotations")
                        .field(NGINX + "proxy-body-size")
                        .value())
                .isEqualTo("0");
        assertThat(ingress.at("metadata.annotations")
                        .field(NGINX + "proxy-next-upstream")
                        .value())
                .isEqualTo("off");
    }

    /** https://github.com/minio/minio/issues/13236 and https://github.com/helm/charts/pull/20896 */
    @Test
    void prometheusScrapesEachPodOnceWithItsKeyAndGetsTheAlertsUnchanged() throws Exception {
        Manifest objects = render(MONITORED + " --set-file monitoring.rules=monitoring/alerts.yaml");
        Manifest labels = objects.item("kind", "StatefulSet").at("spec.template.metadata.labels");

        assertThat(objects.item("kind", "PodMonitor")
                        .at("spec.selector.matchLabels")
                        .selects(labels))
                .isTrue();
        assertThat(Probe.port(container(objects), scrape(objects).at("port"))).isEqualTo(3000);
        assertThat(scrape(objects).at("authorization.credentials.name").text()).isEqualTo("scraper");
        assertThat(objects.item("kind", "PrometheusRule").at("spec"))
                .isEqualTo(first(Manifest.read(Workload.MANIFESTS.resolve("monitoring/alerts.yaml"))));
    }

    private static Manifest scrape(Manifest objects) {
        return first(objects.item("kind", "PodMonitor").at("spec.podMetricsEndpoints"));
    }

    private static Manifest variable(Manifest objects, String name) {
        return container(objects).at("env").item("name", name);
    }

    private static Manifest container(Manifest objects) {
        return first(pod(objects).at("containers"));
    }

    private static Manifest pod(Manifest objects) {
        return objects.item("kind", "StatefulSet").at("spec.template.spec");
    }

    private static Manifest first(Manifest list) {
        return list.items().findFirst().orElseThrow();
    }

    private static Manifest render(String values) throws IOException, InterruptedException {
        return Manifest.parse(helm("template kepler chart --set " + values));
    }

    /** Returns what helm has printed. If helm fails, that is the message of the exception. */
    private static String helm(String arguments) throws IOException, InterruptedException {
        Process helm = new ProcessBuilder(("helm " + arguments).split(" "))
                .directory(Workload.MANIFESTS.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(helm.getInputStream().readAllBytes(), UTF_8);
        if (helm.waitFor() != 0) {
            throw new IOException(output);
        }
        return output;
    }
}
