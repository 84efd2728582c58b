package io.keplerfs.layers;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import java.nio.file.Path;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.w3c.dom.Document;
import org.w3c.dom.Node;

/** Checks what the published poms do to an application. The script .ci/user-projects checks the same with Maven. */
class PublishedPomsTest {
    private static final String PASSED_ON =
            "/project/dependencies/dependency[not(optional='true' or scope='test' or scope='provided')]/artifactId";

    @Test
    void theBomChangesNoVersionOfAnotherLibrary() throws Exception {
        assertThat(values(".", "//dependencyManagement/dependencies/dependency/groupId"))
                .containsOnly("io.keplerfs");
        assertThat(values(".", "/project/parent")).isEmpty();
    }

    @Test
    void theApiBringsNoLibraryIntoAnApplication() throws Exception {
        assertThat(values(".", PASSED_ON)).isEmpty();
        assertThat(values("kepler-api", PASSED_ON)).isEmpty();
    }

    @Test
    void theImplementationBringsOnlyWhatEveryNodeNeeds() throws Exception {
        assertThat(values("kepler-impl", PASSED_ON))
                .containsExactlyInAnyOrder("kepler-api", "gson", "guava", "okhttp-jvm", "sqlite-jdbc", "slf4j-api");
    }

    @ParameterizedTest
    @ValueSource(strings = {"url", "licenses/license/url", "developers/developer/name", "scm/connection", "scm/url"})
    void theModulesInheritWhatMavenCentralAsksFor(String element) throws Exception {
        assertThat(values(".", "/project/" + element))
                .singleElement()
                .asString()
                .isNotBlank();
    }

    private static List<String> values(String module, String path) throws Exception {
        Document pom = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(Path.of("..", module, "pom.xml").toFile());
        XPathNodes found = XPathFactory.newInstance().newXPath().evaluateExpression(path, pom, XPathNodes.class);
        return Streams.stream(found).map(Node::getTextContent).toList();
    }
}
