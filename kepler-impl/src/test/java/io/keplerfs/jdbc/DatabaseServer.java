package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.condition.OS;

/** Runs a database with a script of {@code .ci}. The server ends with the input of the script, so it does not outlive this JVM. */
public record DatabaseServer(Process script, String url, String pid) {
    public static DatabaseServer postgres() throws Exception {
        return start("../.ci/with-postgres", "echo \"$POSTGRES_URL\"; echo \"$POSTGRES_PID\"");
    }

    public static DatabaseServer mariaDb() throws Exception {
        return start("../.ci/with-mariadb", "echo \"$MARIADB_URL\"; echo");
    }

    static DatabaseServer pgBouncer() throws Exception {
        return start("../.ci/with-pgbouncer", "echo \"$PGBOUNCER_URL\"; echo");
    }

    static DatabaseServer mySql() throws Exception {
        return start("../.ci/with-mysql", "echo \"$MYSQL_URL\"; echo");
    }

    private static DatabaseServer start(String script, String print) throws Exception {
        assumeTrue(
                OS.LINUX.isCurrentOs()
                        && ("true".equals(System.getenv("CI"))
                                || new ProcessBuilder(script).start().waitFor() == 0),
                script + " finds no server");
        Process process = new ProcessBuilder(script, "sh", "-c", print + "; cat")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String url = process.inputReader().readLine();
        assertThat(url).as("the URL from " + script).isNotNull();
        return new DatabaseServer(process, url, process.inputReader().readLine());
    }

    /** Sends a signal to PostgreSQL, and then to the processes of its sessions. */
    void signal(String name) throws Exception {
        assertThat(new ProcessBuilder("kill", "-" + name, pid).start().waitFor())
                .isZero();
        for (ProcessHandle child :
                ProcessHandle.of(Long.parseLong(pid)).orElseThrow().children().toList()) {
            new ProcessBuilder("kill", "-" + name, "" + child.pid()).start().waitFor();
        }
    }

    public void stop() throws Exception {
        script.getOutputStream().close();
        script.waitFor();
    }
}
