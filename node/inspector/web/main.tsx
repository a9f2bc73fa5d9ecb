// Entry point of the inspector.
import './styles/base.css'
import './styles/components.css'
import './styles/shell.css'
import './styles/pages.css'
import { createRoot } from 'react-dom/client'
import { App } from './shell/app.tsx'
import { applyTheme } from './data/theme.ts'
import { loadSession } from './data/session.ts'

applyTheme()
void loadSession()
createRoot(document.querySelector('#root') as HTMLElement).render(<App />)
