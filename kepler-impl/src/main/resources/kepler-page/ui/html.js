import htm from 'htm';
import { h } from 'preact';

/** Turns a template into Preact elements. Values never become markup. */
export const html = htm.bind(h);
