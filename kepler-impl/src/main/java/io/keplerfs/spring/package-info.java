/**
 * Runs a node or a remote client in a Spring Boot 3.5 or 4.x application. See docs/java/spring.md.
 *
 * <ul>
 *   <li>For applications: {@link KeplerTemplate} with {@link DownloadOptions}, {@link Attachment}, {@link FileMove}, {@link KeplerResource}
 *       and {@link KeplerOptionsCustomizer}.
 *   <li>Beans: {@link KeplerAutoConfiguration} imports one configuration for each optional library. {@code BucketCreation} and
 *       {@code ApplicationProgress} work at the start and at the end.
 *   <li>Properties: {@code KeplerProperties} reads them, {@code NodeProperties} makes the options of a node, and {@code
 *       PropertyNames} finds misspelt ones. {@code SetupException} says what to correct.
 *   <li>Web: {@code FileResponse} answers a request for a file, and {@code KeplerExceptionHandler} one that has failed.
 *   <li>Transactions: {@code TransactionFiles} tells the sweepers when a transaction ends.
 *   <li>Uploads: {@code UploadSettings} reads {@code kepler.uploads}, and {@code UploadSweeps} starts its sweepers. {@code SweepAnswers} and
 *       {@code SweepMeters} show them. {@code Attachments} adds the folders and queries of the mapping.
 *   <li>Moves: {@code FileMoves} runs each bean of the type {@link FileMove}.
 *   <li>Tests: {@code TestNode} hides the settings of the real cluster from a Spring test.
 *   <li>Health: {@code HealthReport} is the same for both versions of Spring Boot, and {@code ProbeGroups} adds it to the probes.
 * </ul>
 *
 * <p>These classes are compiled against Spring Boot 3.5, and may call only what 4.x has too. In particular, Spring's {@code
 * HttpHeaders} is no map there. kepler-examples/spring-start tests both versions.
 *
 * <p>Under Spring, a node that drains at shutdown does so when the context is closed, because Spring also stops contexts
 * that it will start again. {@code KeplerProperties} explains why there is no {@code @ConfigurationProperties} class.
 * The price is that {@code /actuator/configprops} lists nothing.
 *
 * <p><b>Transactions.</b> {@code KeplerTemplate} sees the transaction that a {@code PlatformTransactionManager} has bound to the calling
 * thread. It sees none in a reactive transaction, with {@code SYNCHRONIZATION_NEVER}, and in an {@code afterCompletion} callback. It also
 * ignores savepoints. The file of a rollback that it does not see stays as unclaimed.
 *
 * <p><b>Names in paths.</b> Spring cuts a path variable off at a semicolon, unless the caller sends {@code %3B}.
 *
 * <p><b>{@code respond}.</b> WebFlux always applies the {@code Range} header. So in WebFlux, a range request fails if it should get
 * the whole file, for example because its {@code If-Range} is outdated.
 *
 * <p><b>Resources.</b> WebFlux binds no request to a thread. So with its cache of static resources, all requests share the version that a
 * {@code KeplerResource} keeps for 10 s, and a response at the end of that time can mix two versions. Static
 * resources get no {@code ETag}, and accept up to 100 ranges, each of which can cost the read of a chunk.
 *
 * <p><b>Health.</b> KeplerFS adds its indicators to the readiness and liveness groups if probes are enabled, or if you have
 * configured these groups. {@code management.health.kepler.enabled: false} removes both indicators, {@code kepler} and {@code
 * keplerLiveness}. In client mode, the indicator {@code kepler} reports whether a gateway responds. KeplerFS then adds it to no
 * group, because an outage of the cluster would take all instances out of service together.
 *
 * <p><b>Drain on shutdown.</b> With {@code on-shutdown: drain}, instances that all stop together each wait for the whole drain timeout.
 *
 * <p><b>Plug-in beans</b> apply only where properties and customizers have set nothing. So if you configure seeds or another
 * membership, the node ignores a {@code SeedProvider} bean, and logs a warning. If you have several beans of one type, mark one as
 * primary. If you define your own {@code KeplerOptions} bean, no plug-in bean is added to it.
 *
 * <p><b>Gson.</b> KeplerFS puts Gson on your class path. For JSON, Spring chooses Jackson first, then Gson, and then JSON-B. So if
 * you use only JSON-B, set {@code spring.http.converters.preferred-json-mapper: jsonb}.
 */
@NullMarked
package io.keplerfs.spring;

import org.jspecify.annotations.NullMarked;
