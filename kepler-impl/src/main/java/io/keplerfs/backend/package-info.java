/** The implementations of the three SPIs. Only the package node names them. */
package io.keplerfs.backend;
