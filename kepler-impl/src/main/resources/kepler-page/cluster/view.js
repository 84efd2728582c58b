import { html } from '../ui/html.js';

export const ClusterView = () => html`<main id="main" tabindex="-1"><h1>Cluster</h1></main>`;
