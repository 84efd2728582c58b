import { html } from '../ui/html.js';

export const FilesView = () => html`<main id="main" tabindex="-1"><h1>Files</h1></main>`;
