// Changes a file of a vault with the real tools that people use.
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { debianProgram } from '../../support/programs.ts'
import { read, write } from './linked.ts'
import { filesIn, folderWith } from './support.ts'

export const hasTools = process.platform === 'linux' && ['git', 'rsync'].every((name) => debianProgram(name))

export function run(cwd: string, program: string, ...values: string[]) {
  execFileSync(program, values, {
    cwd,
    stdio: 'pipe',
    env: { PATH: process.env['PATH'], GIT_CONFIG_NOSYSTEM: '1' },
  })
}

/** A new repository with one commit of the vault. */
function repository(root: string) {
  const options = [
    `--git-dir=${folderWith()}`,
    '--work-tree=.',
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@example.com',
  ]
  const git = (...values: string[]) => run(root, 'git', ...options, ...values)
  const commit = () => {
    git('add', '--', ...Object.keys(filesIn(root)))
    git('commit', '--allow-empty', '-m', 'save')
  }
  git('init', '-b', 'main')
  commit()
  return { git, commit }
}

function oldCopy(file: string, text: string) {
  const folder = folderWith({ [file]: text })
  fs.utimesSync(join(folder, file), new Date('2020-01-01'), new Date('2020-01-01'))
  return folder
}

/** Each tool leaves the file with the text. */
export const tools = {
  /** Also replaces all files that it does not change. */
  sed(root: string, file: string, text: string) {
    const others = Object.keys(filesIn(root)).filter((other) => other !== file)
    if (others.length > 0) run(root, 'sed', '-i', 's/no match//', ...others)
    run(root, 'sed', '-i', '-e', `1r ${join(oldCopy(file, text), file)}`, '-e', 'd', file)
  },
  checkout(root: string, file: string, text: string) {
    const { git, commit } = repository(root)
    git('checkout', '-b', 'other')
    write(root, file, text)
    commit()
    git('checkout', 'main')
    git('checkout', 'other')
  },
  rebase(root: string, file: string, text: string) {
    const before = read(root, file)
    const { git, commit } = repository(root)
    git('checkout', '-b', 'other')
    commit()
    git('checkout', 'main')
    for (const version of [`${before}draft\n`, text]) {
      write(root, file, version)
      commit()
    }
    git('rebase', 'other')
  },
  rsync(root: string, file: string, text: string) {
    run(root, 'rsync', '-a', '--checksum', `${oldCopy(file, text)}/`, './')
  },
  cp(root: string, file: string, text: string) {
    run(root, 'cp', '-p', join(oldCopy(file, text), file), file)
  },
}
