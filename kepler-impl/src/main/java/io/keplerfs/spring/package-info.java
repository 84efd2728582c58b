/**
 * Runs a node or a remote client in a Spring Boot 3.5 or 4.x application. See docs/java/spring.md.
 *
 * <ul>
 *   <li>For applications: {@link KeplerTemplate}, {@link KeplerResource} and {@link KeplerOptionsCustomizer}.
 *   <li>Beans: {@link KeplerAutoConfiguration} imports one configuration for each optional library. {@code BucketCreation} and
 *       {@code DrainAtShutdown} work at the start and at the end.
 *   <li>Properties: {@code KeplerProperties} reads them, {@code NodeProperties} makes the options of a node, and {@code
 *       PropertyNames} finds misspelt ones. {@code SetupException} says what to correct.
 *   <li>Web: {@code FileResponse} answers a request for a file, and {@code KeplerExceptionHandler} one that has failed.
 *   <li>Health: {@code HealthReport} is the same for both versions of Spring Boot, and {@code ProbeGroups} adds it to the probes.
 * </ul>
 *
 * <p>These classes are compiled against Spring Boot 3.5, and may call only what 4.x has too. In particular, Spring's {@code
 * HttpHeaders} is no map there. kepler-examples/spring-start tests both versions.
 *
 * <p>Under Spring, a node that drains at shutdown does so when beans are destroyed, because Spring also stops contexts
 * that it will start again. {@code KeplerProperties} explains why there is no {@code @ConfigurationProperties} class.
 * The price is that {@code /actuator/configprops} lists nothing.
 */
@NullMarked
package io.keplerfs.spring;

import org.jspecify.annotations.NullMarked;
