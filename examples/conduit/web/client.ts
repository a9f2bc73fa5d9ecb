// The page's connection, as the user who has logged in in this tab.
import { connect } from 'troupe/client'
import type { app } from '../app.ts'

export const token: string | undefined = sessionStorage.getItem('token') ?? undefined
export const client = connect<typeof app>(location.origin, { token })
