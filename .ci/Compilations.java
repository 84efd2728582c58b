import java.util.spi.ToolProvider;

/** Runs javac once for each file of arguments. All runs share this JVM, so it loads and compiles Error Prone only once. */
public final class Compilations {
    private Compilations() {}

    public static void main(String[] files) {
        ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
        boolean passed = true;
        for (String file : files) {
            long start = System.nanoTime();
            boolean clean = javac.run(System.out, System.err, "@" + file) == 0;
            long seconds = (System.nanoTime() - start) / 1_000_000_000;
            System.out.println(file + (clean ? " passed" : " FAILED") + " after " + seconds + " s");
            passed &= clean;
        }
        System.exit(passed ? 0 : 1);
    }
}
