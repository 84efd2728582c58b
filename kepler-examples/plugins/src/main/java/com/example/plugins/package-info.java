/** Four plug-ins for KeplerFS, and a file server that uses them. Start with {@link com.example.plugins.Main}. */
@NullMarked
package com.example.plugins;

import org.jspecify.annotations.NullMarked;
