// The stylesheet of the HTML report. Patterns distinguish states without relying on colour.

export const htmlStyle = `
:root { color-scheme: light dark; --ground: light-dark(#fdfdfc, #16181d); --ink: light-dark(#1c1e24, #e6e7ea);
  --soft: light-dark(#5c616e, #a3a8b4); --line: light-dark(#dcdee3, #333844); --raised: light-dark(#f3f4f6, #1f232b);
  --good: light-dark(#10713a, #5fd08b); --bad: light-dark(#b3261e, #ff8a80); --open: light-dark(#7a5200, #ffca5c);
  --nodes: light-dark(#b3261e, #ff8a80); --network: light-dark(#7a5200, #ffca5c); --load: light-dark(#6b3fa0, #c7a2ff);
  --accent: light-dark(#1f5fbf, #8ab8ff); }
* { box-sizing: border-box }
body { margin: 0 auto; max-width: 76rem; padding: 2rem 1.25rem 4rem; background: var(--ground); color: var(--ink);
  font: 16px/1.5 system-ui, sans-serif }
h1 { font-size: 1.6rem; line-height: 1.2; margin: .2rem 0 1.2rem } h2 { font-size: 1.15rem; margin: 2.4rem 0 .6rem }
.verdict { margin: 0; font-weight: 600 } .kept { color: var(--good) } .broken { color: var(--bad) } .unknown { color: var(--open) }
dl { display: flex; flex-wrap: wrap; gap: .8rem 2.4rem; margin: 0 } dt { color: var(--soft); font-size: .85rem } dd { margin: 0 }
code { font: .9em/1.4 ui-monospace, monospace; user-select: all; background: var(--raised); padding: .15em .4em; border-radius: .3em }
.scroll { overflow-x: auto } table { border-collapse: collapse; width: 100% }
th, td { text-align: left; padding: .45rem .9rem .45rem 0; border-bottom: 1px solid var(--line); vertical-align: top; font-weight: 400 }
thead th { color: var(--soft); font-size: .85rem } tbody th { font-weight: 600 } td { font-variant-numeric: tabular-nums }
td.kept, td.broken, td.unknown { white-space: nowrap; font-weight: 600 }
tr:target { background: var(--raised); outline: 2px solid var(--accent); outline-offset: -2px }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 2px }
.timeline { list-style: none; margin: 0; padding: 0 2rem 0 0; min-width: 60rem } .timeline li { display: flex; align-items: center; height: 1.7rem }
.name { flex: 0 0 9.5rem; font-size: .85rem; color: var(--soft); overflow: hidden; text-overflow: ellipsis; white-space: nowrap }
.lane { position: relative; flex: 1; height: 100%; border-bottom: 1px solid var(--line) }
.lane > * { position: absolute; top: .3rem; bottom: .3rem; min-width: 3px; border-radius: 2px; outline: 1px solid var(--ground) }
.ticks .lane > * { top: 0; bottom: auto; font-size: .8rem; color: var(--soft); transform: translateX(-50%); white-space: nowrap }
.nodes { background: var(--nodes) } .network { background: var(--network) } .load { background: var(--load) }
.off { background: repeating-linear-gradient(45deg, var(--ink) 0 3px, transparent 3px 6px) }
.frozen { background: repeating-linear-gradient(90deg, var(--accent) 0 2px, transparent 2px 5px) }
.silent { background: var(--soft) } .view { background: var(--accent) } .lane > .view { top: 0; bottom: 0; min-width: 2px; width: 2px }
.legend { color: var(--soft); font-size: .85rem; margin: 0 0 .6rem } .legend i { display: inline-block; width: 1.4em; height: .75em; margin-left: 1em; border-radius: 2px }
.legend i:first-child { margin-left: 0 } .legend i.view { width: 2px; height: 1em; vertical-align: middle }
@media (forced-colors: active) { .lane > * { forced-color-adjust: none } }
@media print { body { max-width: none } }
`
