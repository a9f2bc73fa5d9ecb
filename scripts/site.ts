// Builds the manual's site into site/dist with VitePress, and previews it unless `--build` is given. A dead link fails it.
import { execSync } from 'node:child_process'
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { sections } from './page-index.ts'
import { pathsUnder, readText, root } from './source-tree.ts'

const site = join(root, 'site')
const pages = join(site, '.pages')
/** The README is also the home page, and the changelog would match most searches. */
const unsearched = new Set(['README.md', 'CHANGELOG.md'])
const run = (line: string): void => void execSync(line, { cwd: site, stdio: 'inherit' })

function write(path: string, text: string): void {
  mkdirSync(dirname(join(pages, path)), { recursive: true })
  writeFileSync(join(pages, path), text)
}

/** The site has no source files, so a link to one becomes its text. */
function forSite(markdown: string): string {
  return markdown
    .replaceAll(/^<!--.*-->$/gm, '')
    .replaceAll(/\[([^\]\n]+)\]\((\.\.\/[^)\s]*)\)/g, (link, text: string, target: string) =>
      /\.(md|png)(#|$)/.test(target) ? link : text,
    )
}

rmSync(pages, { recursive: true, force: true })
for (const path of pathsUnder().filter((one) => /^((docs|examples|deploy)\/.*|\w+)\.md$/.test(one)))
  write(path, (unsearched.has(path) ? '---\nsearch: false\n---\n' : '') + forSite(readText(path)))
write('index.md', forSite(readText('README.md')))
cpSync(join(root, 'docs/images'), join(pages, 'docs/images'), { recursive: true })

// The default theme shows about 75 columns of code, and the examples have up to 120. Diagrams must not wrap.
const css = `
:root:root { --vp-layout-max-width: 1680px; --vp-code-font-size: 13px }
#app .VPDoc .content-container { max-width: 1000px }
#app .vp-doc :is(p, li) { max-width: 720px }
#app .diagram p { line-height: 1.5 }
#app .language-text code { line-height: 1.25 }
@media (min-width: 768px) {
  #app :is(.language-ts, .language-sh, .language-html) code { white-space: pre-wrap }
}`

const config = {
  title: `Troupe ${(JSON.parse(readText('package.json')) as { version: string }).version}`,
  base: process.env['SITE_BASE'] ?? '/',
  head: [['style', {}, css]],
  outDir: '../dist',
  themeConfig: {
    search: { provider: 'local' },
    sidebar: sections().map((section, index) => ({
      text: section.title,
      collapsed: index > 1,
      items: section.pages.map(({ title, path }) => ({ text: title, link: `/docs/${path}` })),
    })),
  },
}
// Anchors are GitHub's, which the links use. Vue must not evaluate the braces in a page's text.
write(
  '.vitepress/config.mjs',
  String.raw`export default {
  ...${JSON.stringify(config)},
  markdown: {
    html: false,
    linkify: false,
    attrs: { disable: true },
    anchor: { slugify: (title) => title.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-') },
    config(md) {
      const fence = md.renderer.rules.fence
      md.renderer.rules.fence = (tokens, index, ...rest) =>
        tokens[index].info === 'mermaid'
          ? '<Diagram code="' + encodeURIComponent(tokens[index].content) + '" />'
          : fence(tokens, index, ...rest)
      const render = md.renderer.render.bind(md.renderer)
      md.renderer.render = (...args) => render(...args).replaceAll('{{', '&#123;&#123;')
    },
  },
}`,
)
// Mermaid measures its text, so it draws in the browser, and only on pages with a diagram.
write(
  '.vitepress/theme/index.js',
  `import { useData } from 'vitepress'
import theme from 'vitepress/theme'
import { h, ref, watchPostEffect } from 'vue'

let drawn = 0
const Diagram = {
  props: ['code'],
  setup(props) {
    const [svg, { isDark }] = [ref(''), useData()]
    watchPostEffect(async () => {
      const [code, colours] = [decodeURIComponent(props.code), isDark.value ? 'dark' : 'neutral']
      const { default: mermaid } = await import('mermaid')
      mermaid.initialize({ startOnLoad: false, theme: colours })
      svg.value = (await mermaid.render('diagram-' + drawn++, code)).svg
    })
    return () => h('div', { class: 'diagram', innerHTML: svg.value })
  },
}
export default { extends: theme, enhanceApp: ({ app }) => app.component('Diagram', Diagram) }`,
)

run('npm install --no-package-lock --no-audit --no-fund --ignore-scripts')
run('npx vitepress build .pages')
cpSync(join(root, 'docs'), join(site, 'dist/docs'), { recursive: true })
writeFileSync(join(site, 'dist/llms.txt'), readText('docs/llms.txt').replaceAll('](', '](docs/'))
if (!process.argv.includes('--build')) run('npx vitepress dev .pages --host 127.0.0.1')
