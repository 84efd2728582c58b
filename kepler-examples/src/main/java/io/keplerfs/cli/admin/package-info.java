/** The commands of operators. They use a running cluster over HTTP, or the directory of a stopped node. */
@NullMarked
package io.keplerfs.cli.admin;

import org.jspecify.annotations.NullMarked;
