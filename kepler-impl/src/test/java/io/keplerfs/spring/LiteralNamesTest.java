package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import java.io.FileNotFoundException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.xml.XmlBeanDefinitionReader;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.io.WritableResource;

/** The location of a resource is literal, whoever passes it. Only a property of the type Path loses its comment and its outer blanks. */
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
    void aMissingFileNamesTheTrimmedKeyIfThatExists() {
        with(Map.of()).run(context -> {
            context.getBean(KeplerCluster.class).createBucket("docs").put("logo.png", new byte[1]);
            for (String end : List.of(" ", " # the logo")) {
                assertThatThrownBy(context.getResource("kepler:docs/logo.png" + end)::getInputStream)
                        .isInstanceOf(FileNotFoundException.class)
                        .hasMessageContaining("but 'logo.png' does");
                assertThatThrownBy(context.getResource("kepler:docs/other.png" + end)::getInputStream)
                        .isInstanceOf(FileNotFoundException.class)
                        .hasMessageEndingWith("does not exist");
            }
        });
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

    /** An application has code that runs while Spring configures a bean, and may have converters for requests. */
    static class Uploads {
        final Resource atStart;

        Uploads(ResourceLoader loader) {
            atStart = loader.getResource("kepler:docs/a # 1");
        }
    }

    @Test
    void aNameIsLiteralEvenIfAPropertyHasTheSameValue() {
        with(Map.of("terms", "kepler:docs/a # the terms"))
                .run(context -> assertThat(
                                context.getResource("kepler:docs/a # the terms").getFilename())
                        .isEqualTo("a # the terms"));
    }

    @Test
    void aNameIsLiteralEvenIfSpringCallsTheProgram() {
        String name = "kepler:docs/a # 1";
        with(Map.of("title", "a # 1")).withUserConfiguration(Uploads.class).run(context -> {
            GenericConversionService requests = new GenericConversionService();
            requests.addConverter(String.class, Resource.class, context.getSourceApplicationContext()::getResource);
            assertThat(List.of(
                            context.getBean(Uploads.class).atStart,
                            context.getResource(name),
                            context.getResources(name)[0],
                            context.getResource("kepler:docs/").createRelative("a # 1"),
                            requests.convert(name, Resource.class)))
                    .extracting(Resource::getDescription)
                    .containsOnly(name);
        });
    }

    record Annotated(
            @Value("'kepler:docs/Order # 7/scan.png'") Resource resource,
            @Value("'kepler:docs/Order # 7'") Path path,
            @Value("'${root}Order # 7'") Path belowRoot) {}

    @Test
    void quotesProtectAHashSignInAnAnnotation() {
        with(Map.of("root", "kepler:docs/"))
                .withUserConfiguration(Annotated.class)
                .run(context -> {
                    Annotated bean = context.getBean(Annotated.class);
                    assertThat(bean.resource().getDescription()).isEqualTo("kepler:docs/Order # 7/scan.png");
                    assertThat(bean.path()).hasToString("/Order # 7").isEqualTo(bean.belowRoot());
                });
    }

    record FromOwnFile(
            @Value("${own.blank}") Path blank,
            @Value("${own.comment}") Path path,
            @Value("${own.comment}") Resource resource,
            @Value("${own.comment}") Resource[] resources,
            @Value("kepler:docs/${own.name}") Resource composed) {}

    @Test
    void aSettingNeedNotBeInTheEnvironment() {
        Properties own = new Properties();
        own.putAll(Map.of("own.blank", "kepler:docs/a ", "own.comment", "kepler:docs/a # b", "own.name", "a # c"));
        PropertySourcesPlaceholderConfigurer configurer = new PropertySourcesPlaceholderConfigurer();
        configurer.setProperties(own);
        with(Map.of())
                .withBean(PropertySourcesPlaceholderConfigurer.class, () -> configurer)
                .withUserConfiguration(FromOwnFile.class)
                .run(context -> {
                    FromOwnFile bean = context.getBean(FromOwnFile.class);
                    assertThat(bean.blank()).hasToString("/a").isEqualTo(bean.path());
                    assertThat(List.of(bean.resource(), bean.resources()[0], bean.composed()))
                            .extracting(Resource::getDescription)
                            .containsExactly("kepler:docs/a # b", "kepler:docs/a # b", "kepler:docs/a # c");
                });
    }

    @Test
    void aValueInXmlMayHaveALineOfItsOwn() {
        String xml = """
                <beans xmlns="http://www.springframework.org/schema/beans">
                  <bean class="java.util.concurrent.atomic.AtomicReference"><constructor-arg>
                    <value type="java.nio.file.Path">
                      kepler:docs/uploads
                    </value>
                  </constructor-arg></bean>
                </beans>""";
        with(Map.of())
                .withInitializer(context -> {
                    var reader = new XmlBeanDefinitionReader((BeanDefinitionRegistry) context.getBeanFactory());
                    reader.setValidating(false);
                    reader.loadBeanDefinitions(new ByteArrayResource(xml.getBytes(UTF_8)));
                })
                .run(context ->
                        assertThat(context.getBean(AtomicReference.class).get()).hasToString("/uploads"));
    }

    @ConfigurationProperties("app")
    record Bound(List<Path> paths, List<Resource> resources) {}

    @EnableConfigurationProperties(Bound.class)
    static class Binding {}

    @Test
    void theBinderReadsSettings() {
        String list = "kepler:docs/a , kepler:docs/b # two";
        with(Map.of("app.paths", list, "app.resources", list))
                .withUserConfiguration(Binding.class)
                .run(context -> {
                    Bound bean = context.getBean(Bound.class);
                    assertThat(bean.paths()).map(Path::toString).containsExactly("/a", "/b");
                    assertThat(bean.resources())
                            .map(Resource::getDescription)
                            .containsExactly("kepler:docs/a", "kepler:docs/b # two");
                });
    }

    record Configured(
            @Value("${place}") Path path,
            @Value("kepler:docs/${folder}") Path endsWithProperty) {}

    @Test
    void aPathLosesItsCommentAndItsBlanks() {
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
                            assertThat(bean.path()).hasToString("/" + key);
                            assertThat(bean.endsWithProperty()).hasToString("/in");
                        }));
    }

    /** Spring MVC and WebFlux add a slash to each location of static resources. */
    @Test
    void aQuotedFolderMayHaveASlashAfterItsQuote() {
        with(Map.of())
                .run(context -> assertThat(List.of("'kepler:docs/Order # 7'/", "\"kepler:docs/Order # 7/\"/"))
                        .map(location -> context.getResource(location).getDescription())
                        .containsOnly("kepler:docs/Order # 7/"));
    }
}
