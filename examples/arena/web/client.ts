// The connection to the node that served the page.
import { connect } from 'troupe/client'
import type { app } from '../app.ts'

/** Only the app's types are imported, so none of its code reaches the browser. */
export const client = connect<typeof app>()
