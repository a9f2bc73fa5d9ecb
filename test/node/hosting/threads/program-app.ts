// An actor whose program holds a connection to the test for as long as it runs.
import { spawn } from 'node:child_process'
import { defineActor, defineApp } from 'troupe'

const script = `require('node:net').connect(${process.env['WITNESS_PORT']}, '127.0.0.1').resume()`

export const converter = defineActor('converter', {
  resources: { program: () => spawn(process.execPath, ['-e', script], { stdio: 'ignore' }) },
  on: { ping: () => 'pong', exit: () => process.exit(1) },
})

export const app = defineApp({ name: 'programs', entities: [converter] })
