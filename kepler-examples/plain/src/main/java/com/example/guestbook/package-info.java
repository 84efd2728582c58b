/** A guestbook that all instances of a program share. {@code Main} runs the node, and {@code Guestbook} only knows a bucket. */
package com.example.guestbook;
