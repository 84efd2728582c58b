/** What nodes agree on and copy: who owns what, the registers, the chunks, and their repair. */
package io.keplerfs.cluster;
