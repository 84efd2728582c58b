/** Makes the variants of a template, and keeps its requests from harming the application. This package is not exported, and is no API. */
@NullMarked
package io.keplerfs.spring.serving;

import org.jspecify.annotations.NullMarked;
