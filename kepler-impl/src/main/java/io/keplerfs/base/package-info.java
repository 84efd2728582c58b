/** What every layer may use. Nothing here knows of files or clusters. */
package io.keplerfs.base;
