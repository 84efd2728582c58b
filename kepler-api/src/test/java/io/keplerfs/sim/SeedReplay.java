package io.keplerfs.sim;

import java.lang.reflect.Method;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.opentest4j.TestAbortedException;

/**
 * Adds to the failure of a test the command that replays it. The seed is the test's only argument if that is a {@code long}, and else
 * that of {@link Seeds#one}. It is no part of the contract suites.
 */
public final class SeedReplay implements InvocationInterceptor {
    @Override
    public void interceptTestMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        try {
            test.proceed();
        } catch (TestAbortedException skipped) {
            throw skipped;
        } catch (AssertionError | Exception failure) {
            String command = command(
                    context.getRequiredTestClass().getName(),
                    call.getExecutable().getName());
            throw failure(command + seedOption(call.getArguments()), failure);
        }
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        interceptTestMethod(test, call, context);
    }

    private static String seedOption(List<Object> arguments) {
        if (arguments.size() == 1 && arguments.get(0) instanceof Long seed) {
            return " -Dseed=" + seed;
        }
        return Seeds.areFixed() ? "" : " -Dseed=" + Seeds.one(0);
    }

    static AssertionError failure(String command, Throwable cause) {
        return new AssertionError("replay with: " + command + System.lineSeparator() + cause, cause);
    }

    /** Returns the command that runs one test method from the root of the repository. */
    static String command(String className, String method) {
        String test = "'" + className.substring(className.lastIndexOf('.') + 1) + "#" + method + "'";
        return "mvn -B -Plong -Dsurefire.failIfNoSpecifiedTests=false "
                + (className.endsWith("IT")
                        ? "-Dfailsafe.failIfNoSpecifiedTests=false verify -Dtest=None -Dit.test=" + test
                        : "test -Dtest=" + test);
    }
}
