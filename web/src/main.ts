import { mount } from 'svelte';
import './theme.css';
import './page.css';
import App from './shell/App.svelte';
import { openSession } from './shell/session.svelte.ts';

void openSession().then(() => mount(App, { target: document.body }));
