// Lets an action ask the user and await the answer.
import { useRef, useState } from 'preact/hooks';
import { userStore } from '../net/session.js';
import { html } from './html.js';
import { useStore } from './store.js';
import { Dialog } from './widgets.js';

const questions = userStore({ queue: [] });

/** Shows a dialog after those before it. Returns what the dialog passes to its property `close`. */
export function ask(Component, properties) {
  return new Promise(resolve => {
    const close = answer => {
      questions.update({ queue: questions.state.queue.filter(other => other !== dialog) });
      resolve(answer);
    };
    const dialog = html`<${Component} key=${close} close=${close} ...${properties}/>`;
    questions.update({ queue: [...questions.state.queue, dialog] });
  });
}

export const OpenDialog = () => useStore(questions).queue[0];

export const Field = ({ label, ...attributes }) => html`
  <label class="field">
    ${label}<input autocomplete="off" autocapitalize="off" spellcheck=${false} ...${attributes}/>
  </label>`;

export const Tick = ({ children, ...attributes }) =>
  html`<label class="same"><input type="checkbox" ...${attributes}/>${children}</label>`;

/** Its answer is whether the user agrees. The focus begins on Cancel. */
export const Question = ({ title, text, action, close }) => html`
  <${Dialog} title=${title} onClose=${() => close(false)}>
    <p>${text}</p>
    <div class="does">
      <button class="main" onClick=${() => close(true)}>${action}</button>
      <button autofocus onClick=${() => close(false)}>Cancel</button>
    </div>
  <//>`;

/** Passes the values of a form to `accept`. If that throws, `error` is a paragraph with the reason. */
export function useForm(accept) {
  const [message, setMessage] = useState(null);
  const isBusy = useRef(false);
  const submit = async event => {
    event.preventDefault();
    if (isBusy.current) return;
    isBusy.current = true;
    try {
      await accept(Object.fromEntries(new FormData(event.target)));
    } catch (error) {
      setMessage(error.message);
    } finally {
      isBusy.current = false;
    }
  };
  return { submit, error: message && html`<p class="wrong" role="alert">${message}</p>` };
}

/** Its answer is what `accept` returns, or undefined if the user cancels. */
export function FormDialog({ title, fields, action, accept, close }) {
  const { submit, error } = useForm(async values => close(await accept(values)));
  return html`
    <${Dialog} title=${title} onClose=${() => close()}>
      <form onSubmit=${submit}>
        ${fields}${error}
        <div class="does">
          <button class="main">${action}</button>
          <button type="button" class="quiet" onClick=${() => close()}>Cancel</button>
        </div>
      </form>
    <//>`;
}
