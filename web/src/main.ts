import { mount } from 'svelte';
import './theme.css';
import './page.css';
import App from './shell/App.svelte';

mount(App, { target: document.body });
