package com.example.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;

@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "kepler.label=a",
            "spring.jmx.enabled=true",
            "management.endpoints.jmx.exposure.include=kepler",
            "management.endpoints.web.exposure.include=kepler,metrics",
            "management.endpoint.kepler.access=unrestricted"
        })
class ActuatorTest {
    private final Caller caller;

    ActuatorTest(@LocalServerPort int port) {
        caller = new Caller(port);
    }

    private Caller.Answer post(String topic, String json) throws Exception {
        return caller.call("POST", "/actuator/kepler/" + topic, json, "Content-Type", "application/json");
    }

    @Test
    void aChangeNeedsOnlyItsOwnParameters() throws Exception {
        assertThat(post("repair", "{\"action\": \"throttle\", \"bytesPerSecond\": 7000000}")
                        .body())
                .contains(":7000000");
        assertThat(post("view", "{\"action\": \"force\", \"node\": \"a\", \"acceptDataLoss\": true}")
                        .status())
                .isEqualTo(412);
        assertThat(post("view", "{\"action\": \"drain\", \"node\": \"b\"}").body())
                .contains("matches 0 members");
    }

    @Test
    void aSweepRunsForOneEntryOrForAll() throws Exception {
        assertThat(post("uploads/files-documents", "{\"action\": \"dry-run\"}").body())
                .contains("\"unusedKeys\":[]");
        assertThat(post("uploads", "{\"action\": \"sweep\"}").body()).contains("\"missing\":0");
        assertThat(caller.get("/actuator/kepler/uploads").body()).contains("\"path\":\"files/documents/\"");
        assertThat(caller.get("/actuator/metrics/kepler.sweep.files").body()).contains("files/documents/");
    }

    @Test
    void theLibraryKnowsItsVersion() throws Exception {
        assertThat(caller.get("/actuator/kepler/upgrade").body()).containsPattern("\"release\":\"\\d+\\.\\d+\\.\\d+");
    }

    @Test
    void jmxHasTheStatusToo() throws Exception {
        ObjectName endpoint = new ObjectName("org.springframework.boot:type=Endpoint,name=Kepler");

        assertThat(ManagementFactory.getPlatformMBeanServer().invoke(endpoint, "status", new Object[0], new String[0]))
                .asString()
                .contains("label=a");
    }
}
