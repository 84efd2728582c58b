package io.keplerfs.layers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the part of {@code .ci/compatibility} that refuses ambiguous overloads. The release lacks the code between « and ». */
@Tag("long")
class AmbiguousOverloadsTest {
    @TempDir
    Path work;

    @Test
    void eachKindOfAmbiguousOverloadIsABreak() throws Exception {
        String members = """
                public interface Plain { void m(int a, String b); «void m(int a, byte[] b);» }
                public interface Static { static void m(String a) {} «static void m(Long a) {}» }
                public record Made(String a) { «public Made(Long a) { this(""); }» }
                public class Inner { public Inner(String a) {} «public Inner(Long a) {}» }
                public abstract static class Base { protected Base(String a) {} «protected Base(Long a) {}» }
                public static class Hook { protected Hook(int a) {} protected void m(String a) {} «protected void m(Long a) {}» }
                interface Parent { «void m(Long a);» }
                public interface Child extends Parent { void m(String a); }
                public interface Typed extends Comparable<String> { «int compareTo(Long a);» }
                public interface Array { void m(String a); «void m(String... a);» }
                public interface Many { void m(String... a); «void m(Long... a);» }
                public interface Unboxed { void m(String a, Object... b); «void m(int a, Object... b);» }
                public interface Third { void m(String a, String b); void m(Long a, Long b); «void m(String a, byte[] b);» }
                """;

        assertThat(check(members, "api", 1)
                        .replaceAll("api.Api.|java.lang.| has become ambiguous", "")
                        .lines())
                .contains(
                        "Plain.m((int) x, null)",
                        "Plain.m((int) x, any())",
                        "Static.m(null)",
                        "new Made(null)",
                        "new Inner(null)",
                        "new Base(null)",
                        "Hook.m(null)",
                        "Child.m(null)",
                        "Typed.compareTo(null)",
                        "Array.m(null)",
                        "Many.m()",
                        "Many.m(null, null)",
                        "Unboxed.m(any())",
                        "Third.m((String) x, null)")
                .doesNotContain("Unboxed.m(null)", "Third.m(null, null)");
    }

    @Test
    void overloadsThatLeaveEveryReleasedCallClearPass() throws Exception {
        String members = """
                public interface Longer { void m(String a); «void m(Long a, Long b); void m(Long a, String... b);» }
                public interface Primitive { void m(String a); «void m(long a);» }
                public interface Wider { void m(String a); «void m(CharSequence a);» }
                public interface Before { void m(String a); void m(Long a); «void m(byte[] a);» }
                public interface Fresh { «void m(String a); void m(Long a);» }
                public static class Unseen { public void m(String a) {} «void m(Long a) {}» }
                interface Internal { void m(String a); «void m(Long a);» }
                """;

        assertThat(check(members, "api", 0)).isEmpty();
    }

    @Test
    void aCheckThatFindsNothingToCompareFails() throws Exception {
        assertThat(check("", "other", 1)).contains("nothing was compared");
    }

    private String check(String members, String packageName, int exitCode) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "../.ci/AmbiguousOverloads.java",
                        compile("released", members.replaceAll("«.*?»", "")),
                        compile("today", members.replaceAll("[«»]", "")),
                        packageName)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }

    private String compile(String name, String members) throws IOException {
        Path classes = Files.createDirectory(work.resolve(name));
        Path source = Files.writeString(work.resolve("Api.java"), "package api; public class Api { " + members + " }");
        assertThat(ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(System.out, System.err, "-proc:none", "-d", classes.toString(), source.toString()))
                .isZero();
        return classes.toString();
    }
}
