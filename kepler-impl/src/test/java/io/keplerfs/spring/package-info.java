/** Tests the parts for Spring with Spring Boot 3.5 and no web server. kepler-examples/spring-start has a server and both versions. */
@NullMarked
package io.keplerfs.spring;

import org.jspecify.annotations.NullMarked;
