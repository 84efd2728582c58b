import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;

/**
 * Checks a Maven repository in a folder against the requirements that Maven Central publishes, and prints what it lacks. The signing
 * key must be in the keyring of gpg. Central also demands that a key server has that key, and that the publisher owns the group.
 */
public final class CentralRequirements {
    private static final Map<String, String> CHECKSUMS = Map.of(".md5", "MD5", ".sha1", "SHA-1");
    private static final List<String> OWN_ELEMENTS = List.of("artifactId", "name", "description");
    private static final List<String> INHERITED_ELEMENTS = List.of(
            "groupId",
            "version",
            "url",
            "licenses/license/name",
            "licenses/license/url",
            "developers/developer/name",
            "scm/connection",
            "scm/developerConnection",
            "scm/url");

    private final Path repository;
    private final List<String> problems = new ArrayList<>();

    private CentralRequirements(Path repository) {
        this.repository = repository;
    }

    public static void main(String[] arguments) throws Exception {
        List<String> problems = new CentralRequirements(Path.of(arguments[0])).check();
        problems.forEach(System.err::println);
        System.exit(problems.isEmpty() ? 0 : 1);
    }

    private List<String> check() throws Exception {
        List<Path> poms = filesEndingWith(".pom");
        if (poms.isEmpty()) {
            problems.add(repository + " has no pom");
        }
        for (Path pom : poms) {
            checkProject(pom);
            checkChecksumsAndSignature(pom);
        }
        for (Path jar : filesEndingWith(".jar")) {
            checkChecksumsAndSignature(jar);
        }
        return problems;
    }

    private void checkProject(Path pom) throws Exception {
        for (String element : OWN_ELEMENTS) {
            require(!value(pom, element).isEmpty(), pom, "lacks " + element);
        }
        for (String element : INHERITED_ELEMENTS) {
            require(!inherited(pom, element).isEmpty(), pom, "lacks " + element);
        }
        Path expected = pomOf(inherited(pom, "groupId"), value(pom, "artifactId"), inherited(pom, "version"));
        require(pom.equals(expected), pom, "has the coordinates of " + expected.getFileName());
        require(value(pom, "/*[not(*) and contains(., '-SNAPSHOT')]").isEmpty(), pom, "names a snapshot");
        if (!value(pom, "packaging").equals("pom")) {
            for (String ending : List.of(".jar", "-sources.jar", "-javadoc.jar")) {
                Path jar = Path.of(pom.toString().replaceFirst("[.]pom$", ending));
                require(Files.exists(jar), jar, "is missing");
            }
        }
    }

    private void checkChecksumsAndSignature(Path file) throws Exception {
        for (Map.Entry<String, String> checksum : CHECKSUMS.entrySet()) {
            Path stated = Path.of(file + checksum.getKey());
            byte[] digest = MessageDigest.getInstance(checksum.getValue()).digest(Files.readAllBytes(file));
            String actual = HexFormat.of().formatHex(digest);
            require(
                    Files.exists(stated) && Files.readString(stated).strip().equals(actual),
                    stated,
                    "is missing or wrong");
        }
        Path signature = Path.of(file + ".asc");
        Process gpg = new ProcessBuilder("gpg", "--batch", "--verify", signature.toString(), file.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        require(gpg.waitFor() == 0, signature, "is missing or wrong");
    }

    private String inherited(Path pom, String element) throws Exception {
        String own = value(pom, element);
        Path parent =
                pomOf(value(pom, "parent/groupId"), value(pom, "parent/artifactId"), value(pom, "parent/version"));
        return own.isEmpty() && Files.exists(parent) ? inherited(parent, element) : own;
    }

    private Path pomOf(String group, String artifact, String version) {
        return Path.of(
                repository.toString(), group.replace('.', '/'), artifact, version, artifact + "-" + version + ".pom");
    }

    private static String value(Path pom, String path) throws Exception {
        var document = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(pom.toFile());
        return XPathFactory.newInstance()
                .newXPath()
                .evaluate("/project/" + path, document)
                .strip();
    }

    private List<Path> filesEndingWith(String ending) throws IOException {
        try (Stream<Path> files = Files.walk(repository)) {
            return files.filter(file -> file.toString().endsWith(ending))
                    .sorted()
                    .toList();
        }
    }

    private void require(boolean met, Path file, String otherwise) {
        if (!met) {
            problems.add(file.getFileName() + " " + otherwise);
        }
    }
}
