// Two ways to build a project's image and run instances of it, each with an address of its own.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The exit code for a machine that cannot build or run containers. */
export const refusedCode = 77

const run = (program, ...args) =>
  execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim()

export function buildah(project) {
  const work = join(project, '..')
  const script = [join(import.meta.dirname, 'buildah.sh'), work]
  try {
    run('bash', ...script, 'prepare')
  } catch {
    process.exit(refusedCode)
  }
  const { Env, Cmd, User, WorkingDir } = JSON.parse(run('bash', ...script, 'build', project)).Docker.config
  return {
    gateway: '10.77.0.1',
    user: User,
    files: readdirSync(join(work, 'root', WorkingDir)),
    start(number, variables) {
      const child = spawn(
        'bash',
        [...script, 'run', number, WorkingDir, User, ...Env, ...variables, ...Cmd],
        { stdio: 'inherit' },
      )
      return {
        host: `10.77.0.${number}`,
        async stop() {
          process.kill(Number.parseInt(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8')))
          return (await once(child, 'exit'))[0]
        },
        [Symbol.dispose]: () => void child.kill('SIGKILL'),
      }
    },
  }
}

export function docker(project) {
  const image = run('docker', 'build', '--quiet', project)
  const inspect = (name, format) => run('docker', 'inspect', '--format', `{{${format}}}`, name)
  return {
    gateway: inspect('bridge', '(index .IPAM.Config 0).Gateway'),
    user: inspect(image, '.Config.User'),
    files: run('docker', 'run', '--rm', image, 'ls', '-A').split('\n'),
    start(_number, variables) {
      const limits = [
        '--read-only',
        '--cap-drop=ALL',
        '--tmpfs=/tmp',
        '--tmpfs=/var/lib/troupe:uid=1000,mode=700',
      ]
      const id = run('docker', 'run', '--detach', ...limits, ...variables.map((one) => `--env=${one}`), image)
      return {
        host: inspect(id, '.NetworkSettings.Networks.bridge.IPAddress'),
        async stop() {
          await once(spawn('docker', ['stop', '-t', '60', id]), 'exit')
          return Number(inspect(id, '.State.ExitCode'))
        },
        [Symbol.dispose]: () => void run('docker', 'rm', '--force', id),
      }
    },
  }
}
