package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.WritableResource;

/** A name that a program builds is its key. Only the value of a property loses its comment and its outer blanks. */
class LiteralNamesTest {
    private static final List<String> NAMES = List.of(
            "Invoice # 12.pdf",
            "Invoice # 13.pdf",
            "Order # 7/scan.png",
            "tab\t#\ttab",
            " # first",
            "a",
            "a ",
            "a\r",
            "a\n",
            "a\u00a0",
            "a\ufeff",
            " ",
            "\"a\"",
            "the Smiths'",
            "a%20b?c#d");

    private static ApplicationContextRunner with(Map<String, String> properties) {
        return Applications.inMemory()
                .withPropertyValues("kepler.buckets=docs")
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new MapPropertySource("untrimmed", new HashMap<>(properties))));
    }

    @Test
    void eachNameIsAFileOfItsOwn() {
        with(Map.of("root", "kepler:docs/", "title", "a ")).run(context -> {
            Bucket docs = context.getBean(KeplerCluster.class).createBucket("docs");
            for (String name : NAMES) {
                try (OutputStream out =
                        ((WritableResource) context.getResource("kepler:docs/" + name)).getOutputStream()) {
                    out.write(name.getBytes(UTF_8));
                }
            }

            assertThat(docs.stream("").map(FileInfo::key)).containsExactlyInAnyOrderElementsOf(NAMES);
            for (String root : List.of("kepler:docs/", "kepler://docs/", "KEPLER:docs/", "\ufeff kepler:docs/")) {
                for (String name : NAMES) {
                    assertThat(context.getResource(root + name).getContentAsString(UTF_8))
                            .isEqualTo(name);
                }
            }
            for (String folder : List.of("kepler:docs/the Smiths'/", "kepler:docs/a\r/", "kepler:docs/a/ /")) {
                assertThat(context.getResource(folder).getDescription()).isEqualTo(folder);
            }
        });
    }

    record Annotated(
            @Value("kepler:docs/Order # 7/scan.png") Resource resource,
            @Value("kepler:docs/Order # 7") Path path,
            @Value("${root}Order # 7") Path belowRoot) {}

    @Test
    void aNameInAnAnnotationIsLiteral() {
        with(Map.of("root", "kepler:docs/"))
                .withUserConfiguration(Annotated.class)
                .run(context -> {
                    Annotated bean = context.getBean(Annotated.class);
                    assertThat(bean.resource().getDescription()).isEqualTo("kepler:docs/Order # 7/scan.png");
                    assertThat(bean.path()).hasToString("/Order # 7").isEqualTo(bean.belowRoot());
                });
    }

    record Configured(
            @Value("${place}") Resource resource,
            @Value("${place}") Path path,
            @Value("kepler:docs/${folder}") Path endsWithProperty) {}

    @Test
    void aPropertyLosesItsCommentAndItsBlanks() {
        Map.of(
                        "kepler:docs/a b  # was /mnt", "a b",
                        " kepler:${bucket}/a b # was /mnt \r", "a b",
                        "kepler:docs/a b\u00a0\r", "a b",
                        "'kepler:docs/a b' # it's new", "a b",
                        "\"kepler:docs/Order # 7\"", "Order # 7",
                        "\"kepler:docs/Order # 7\" # the last one", "Order # 7")
                .forEach((place, key) -> with(Map.of("place", place, "bucket", "docs", "folder", "in # new\r"))
                        .withUserConfiguration(Configured.class)
                        .run(context -> {
                            Configured bean = context.getBean(Configured.class);
                            assertThat(bean.resource().getDescription()).isEqualTo("kepler:docs/" + key);
                            assertThat(bean.path()).hasToString("/" + key);
                            assertThat(bean.endsWithProperty()).hasToString("/in");
                        }));
    }

    /** Spring splits that property at its commas, and adds a slash to each location. */
    @Test
    void theLocationsOfStaticResourcesAreSettings() {
        with(Map.of(
                        "spring.web.resources.static-locations", "classpath:/a/, kepler:docs/public/ # ours",
                        "second", "kepler:docs/other\r",
                        "unresolved", "kepler:${missing}/"))
                .run(context -> {
                    assertThat(context.getResource("kepler:docs/public/ # ours/")
                                    .getDescription())
                            .isEqualTo("kepler:docs/public/");
                    assertThat(context.getResource("kepler:docs/other\r/").getDescription())
                            .isEqualTo("kepler:docs/other/");
                });
    }
}
