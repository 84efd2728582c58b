/**
 * A photo album whose instances share their pictures. {@link io.keplerfs.examples.web.PictureController} has all the code that
 * stores files. The node itself comes from {@code application.yaml}.
 */
@NullMarked
package io.keplerfs.examples.web;

import org.jspecify.annotations.NullMarked;
