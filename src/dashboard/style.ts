// The stylesheet of the dashboard: system fonts, light and dark, dense on a desktop, and larger
// where fingers are used.

const colours = `
:root {
  color-scheme: light dark;
  --ground: #f5f6f8; --panel: #fff; --line: #e0e4e9; --text: #1b2129; --quiet: #596372;
  --hover: #f0f3f8; --chosen: #e4ebfa; --accent: #2a55bd; --area: #2f5bc41f; --on-accent: #fff;
  --good: #1c7f4b; --warning: #8f5300; --critical: #b92828;
  --warning-ground: #fff5e2; --critical-ground: #fdecec; --good-ground: #e7f6ed;
  --mono: ui-monospace, "SF Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace;
}
@media (prefers-color-scheme: dark) {
  :root {
    --ground: #11151a; --panel: #181d24; --line: #2b323c; --text: #e3e7ec; --quiet: #9ca7b4;
    --hover: #1f2630; --chosen: #243250; --accent: #8fadf6; --area: #8aaaf526; --on-accent: #10151c;
    --good: #4cc087; --warning: #e8a94a; --critical: #f58585;
    --warning-ground: #2c2416; --critical-ground: #331d1f; --good-ground: #15291f;
  }
}`;

const frame = `
* { box-sizing: border-box; }
[hidden] { display: none !important; }
html, body { height: 100%; }
body { margin: 0; display: flex; flex-direction: column; background: var(--ground);
  color: var(--text);
  font: 13px/1.45 system-ui, -apple-system, "Segoe UI", Roboto, "DejaVu Sans", sans-serif; }
h1, h2, h3, p, dl, dd, ul, ol, figure { margin: 0; padding: 0; }
ul, ol { list-style: none; }
h2 { font-size: 13px; font-weight: 600; }
h3 { font-size: 12px; font-weight: 600; color: var(--quiet); }
a { color: var(--accent); }
:focus-visible { outline: 2px solid var(--accent); outline-offset: -1px; }
.quiet { color: var(--quiet); }
.empty { padding: 24px 16px; color: var(--quiet); }

header { display: flex; align-items: center; gap: 0 20px; padding: 0 16px; min-height: 44px;
  background: var(--panel); border-bottom: 1px solid var(--line); flex: none; }
h1 { display: flex; align-items: center; gap: 8px; font-size: 14px; font-weight: 650; }
nav { display: flex; align-self: stretch; gap: 2px; }
nav a { display: flex; align-items: center; padding: 2px 10px 0; color: var(--quiet);
  text-decoration: none; border-bottom: 2px solid transparent; }
nav a:hover { color: var(--text); }
nav a[aria-current] { color: var(--text); border-color: var(--accent); }
#summary { display: flex; align-items: center; gap: 7px; margin-left: auto; color: var(--quiet);
  min-width: 0; white-space: nowrap; }
#summary .detail, #sign-out { overflow: hidden; text-overflow: ellipsis; }
#sign-out { flex: none; max-width: 160px; }
#summary strong { color: var(--text); font-weight: 600; }
.dot { width: 8px; height: 8px; border-radius: 50%; display: inline-block; flex: none; }
.dot.good { background: var(--good); }
.dot.notice { background: var(--quiet); }
.dot.warning { background: var(--warning); }
.dot.critical { background: var(--critical); }

main { flex: 1; min-height: 0; display: flex; flex-direction: column; }
.view { flex: 1; min-height: 0; }
.scroll { overflow: auto; padding: 16px; }
.loading main, .locked .view, .locked nav, .locked #problems { display: none !important; }
.stale main { opacity: 0.55; }
.card { background: var(--panel); border: 1px solid var(--line); border-radius: 8px;
  padding: 12px 16px; margin-bottom: 12px; min-width: 0; }
.card > h2 { margin-bottom: 8px; }
.columns { display: grid; grid-template-columns: 1fr 1fr; gap: 0 12px; }

.problem { border-left: 3px solid; padding: 8px 16px; }
.problem p { color: var(--text); }
.others { display: flex; flex-wrap: wrap; gap: 0 12px; }
.problem.warning { color: var(--warning); background: var(--warning-ground); }
.problem.critical { color: var(--critical); background: var(--critical-ground); }

input, button, select, textarea { font: inherit; color: inherit; background: var(--panel);
  border: 1px solid var(--line); border-radius: 5px; padding: 4px 9px; min-width: 0; }
button { cursor: pointer; white-space: nowrap; }
button:hover:enabled { border-color: var(--accent); }
button:disabled { opacity: 0.5; cursor: default; }
button.primary { background: var(--accent); border-color: var(--accent); color: var(--on-accent); }
button.danger { background: var(--critical); border-color: var(--critical);
  color: var(--on-accent); }
button.plain { border: 0; padding: 0; background: none; color: var(--accent); text-align: left;
  white-space: normal; }
label { color: var(--quiet); }
label input { color: var(--text); }
.actions, .choices { display: flex; flex-wrap: wrap; gap: 6px; }
.choices button { padding: 1px 9px; font-size: 12px; }
[aria-pressed="true"] { border-color: var(--accent); color: var(--accent); }

#sign-in { display: grid; gap: 12px; width: min(320px, 100% - 32px); margin: 12vh auto 0;
  padding: 20px; }
#sign-in label { display: grid; gap: 3px; }
#sign-in-state { color: var(--critical); }
#sign-in-state:empty { display: none; }

table { width: 100%; border-collapse: collapse; }
th, td { text-align: left; padding: 6px 12px 6px 0; vertical-align: top; font-weight: 400; }
thead th { color: var(--quiet); font-size: 12px; padding-top: 0; }
tbody tr { border-top: 1px solid var(--line); }
tbody th { font-weight: 600; }
tbody th .dot { margin-right: 8px; }
.number { text-align: right; padding-right: 0; font-variant-numeric: tabular-nums; }
dl { display: grid; grid-template-columns: repeat(auto-fill, minmax(110px, 1fr)); gap: 8px 14px; }
dt { color: var(--quiet); font-size: 12px; }
dd { font-variant-numeric: tabular-nums; overflow-wrap: anywhere; }`;

const keys = `
.panes { display: grid; grid-template-columns: minmax(340px, 5fr) 7fr; background: var(--panel); }
.pane { min-width: 0; min-height: 0; overflow: auto; }
.pane.list { display: flex; flex-direction: column; border-right: 1px solid var(--line);
  overflow: hidden; }
.bar { display: flex; align-items: center; gap: 8px 12px; padding: 8px 12px; flex: none;
  border-bottom: 1px solid var(--line); }
.bar input[type="search"] { flex: 1; }
#redis .bar { flex-wrap: wrap; }
#redis .bar input[type="search"] { flex-basis: 100px; }
#redis .bar .actions { flex-basis: 100%; }
.small { display: flex; align-items: center; gap: 6px; font-size: 12px; white-space: nowrap; }
#delimiter { width: 34px; text-align: center; font-family: var(--mono); padding: 4px; }

[role="tree"] { overflow: auto; padding: 4px 0; flex: 1; }
[role="treeitem"] { display: flex; align-items: baseline; gap: 10px; min-height: 25px;
  padding: 3px 12px 3px 24px; cursor: pointer; white-space: nowrap; position: relative; }
[role="treeitem"]:hover { background: var(--hover); }
[role="treeitem"][aria-selected="true"] { background: var(--chosen); }
.name { font: 12.5px/1.5 var(--mono); white-space: pre; flex: none; max-width: 100%;
  overflow: hidden; text-overflow: ellipsis; }
.name.long { display: flex; flex: 0 1 auto; min-width: 0; }
.name.long :first-child { overflow: hidden; text-overflow: ellipsis; }
.name.long :last-child { flex: none; }
.folder .name { font-weight: 600; }
.key .name { min-width: 34%; }
.folder::before { content: ""; position: absolute; margin: 6px 0 0 -13px; border: solid transparent;
  border-width: 4px 0 4px 5px; border-left-color: var(--quiet); }
.folder[aria-expanded="true"]::before { transform: rotate(90deg); }
.preview { color: var(--quiet); font: 12px/1.5 var(--mono); overflow: hidden;
  text-overflow: ellipsis; flex: 1 1 0; min-width: 0; }
.count { margin-left: auto; color: var(--quiet); font-size: 12px;
  font-variant-numeric: tabular-nums; }
.badge { color: var(--quiet); border: 1px solid var(--line); border-radius: 4px; padding: 0 4px;
  font-size: 11px; line-height: 15px; }
.more .name { color: var(--accent); font-family: inherit; }
.note { cursor: default; color: var(--quiet); }
.note .name { font-family: inherit; white-space: normal; }
.indent-2 { padding-left: 40px; } .indent-3 { padding-left: 56px; }
.indent-4 { padding-left: 72px; } .indent-5 { padding-left: 88px; }
.indent-6 { padding-left: 104px; } .indent-7 { padding-left: 120px; }
.indent-8 { padding-left: 136px; }

.back { display: none; }
.chosen:empty::before { content: "Choose a key to see its value."; display: block;
  padding: 18px 20px; color: var(--quiet); }
.key-detail { display: flex; flex-direction: column; gap: 14px; padding: 14px 20px 24px; }
/* It must be there to be read aloud when it has something to tell. */
.key-detail > :empty { margin-top: -14px; }
.heading { display: flex; align-items: start; justify-content: space-between; gap: 8px 16px; }
.heading h2 { min-width: 0; padding-top: 3px; }
.heading .actions { flex: none; }
.whole-key { font: 600 14px/1.45 var(--mono); overflow-wrap: anywhere; white-space: pre-wrap; }
.key-detail dl { display: flex; flex-wrap: wrap; gap: 8px 28px; }
.choices { margin-bottom: 8px; }
pre { margin: 0; padding: 10px 12px; overflow: auto; background: var(--ground);
  border: 1px solid var(--line); border-radius: 6px; font: 12.5px/1.55 var(--mono);
  white-space: pre-wrap; overflow-wrap: anywhere; }
pre.hex { white-space: pre; }
.json-name { color: var(--accent); }
.json-string { color: var(--good); }
.json-literal { color: var(--warning); }
.editor { display: flex; flex-wrap: wrap; gap: 10px 14px; }
.editor label { display: grid; gap: 3px; }
.editor label.wide { flex: 1 1 180px; }
.editor label.wide input { font-family: var(--mono); }
.editor textarea { width: 100%; min-height: 220px; resize: vertical; padding: 10px 12px;
  font: 12.5px/1.55 var(--mono); tab-size: 2; }
.editor p { flex: 1; }
.editor p, .editor .actions { align-self: center; }
.revisions { margin-top: 18px; }
.revisions h3 { margin-bottom: 4px; }
.revisions li { border-top: 1px solid var(--line); }
.revisions details > :not(summary) { margin-bottom: 8px; }
summary { display: flex; flex-wrap: wrap; gap: 0 16px; padding: 5px 0; cursor: pointer;
  list-style: none; justify-content: space-between; }
summary::-webkit-details-marker { display: none; }
summary:hover { color: var(--accent); }
.diff { padding: 6px 0; }
.diff span { display: block; padding: 0 12px 0 calc(12px + 2ch); text-indent: -2ch; }
.added { background: var(--good-ground); color: var(--good); }
.removed { background: var(--critical-ground); color: var(--critical); }
.skipped { color: var(--quiet); }
.problem .actions { margin-top: 8px; }
.problem pre { margin-top: 6px; }`;

/** Lists whose rows are buttons, and tables of names. */
const lists = `
.view.list { display: flex; flex-direction: column; background: var(--panel); }
.rows { flex: 1; overflow: auto; padding: 4px 0; }
.rows > p, .rows > .plain { padding: 5px 12px; }
.row { display: flex; align-items: baseline; gap: 12px; width: 100%; min-height: 25px;
  padding: 3px 12px; border: 0; border-radius: 0; background: none; text-align: left; }
.row:hover { background: var(--hover); }
.row[aria-current] { background: var(--chosen); }
.row .badge { min-width: 68px; text-align: center; }
#redis .row .name { flex: 1; }
#changes-list .name { width: 34%; }
#changes-state { margin-right: auto; }
#changes .bar input { flex: 0 1 340px; }
time { font-variant-numeric: tabular-nums; white-space: nowrap; }
.kind { width: 56px; font-size: 12px; }
#leases-note { margin-bottom: 12px; }
.gap { padding: 5px 12px; }
.kind.created { color: var(--good); }
.kind.deleted { color: var(--critical); }
td .name { white-space: pre-wrap; overflow-wrap: anywhere; }
.element { font: 12.5px/1.5 var(--mono); white-space: pre-wrap; overflow-wrap: anywhere; }
#timeline li { display: flex; align-items: baseline; gap: 10px; padding: 3px 0; }
#trash-state > * { margin-bottom: 12px; }
#timeline span, #trash td { overflow-wrap: anywhere; }
#own-permissions p + p { margin-top: 4px; }`;

const redis = `
.fields { display: flex; flex-wrap: wrap; gap: 10px 14px; width: 100%; }
.fields:empty { display: none; }
.editor button, .fields button { align-self: end; }
.editor select { color: var(--text); }
.line-form { display: flex; flex-wrap: wrap; align-items: end; gap: 8px 12px; }
.line-form label { display: grid; gap: 3px; }
.line-form p { padding-bottom: 4px; }
.guarded .problem, #redis h3 { margin-bottom: 8px; }
.controls { display: flex; flex-wrap: wrap; align-items: center; gap: 8px 12px;
  margin-bottom: 12px; }
.controls > input { flex: 1 1 150px; }
.groups { overflow-x: auto; }
.groups .element { white-space: pre; }
.elements > p { margin: 8px 0 4px; }
.elements th:last-child { text-align: right; padding-right: 0; }
.short { width: 1%; white-space: nowrap; font-variant-numeric: tabular-nums; }
.buttons { width: 1%; padding-right: 0; }
.buttons .actions { flex-wrap: nowrap; justify-content: end; gap: 0 10px; }
.buttons button.plain { min-height: 24px; min-width: 24px; margin: -3px 0; white-space: nowrap; }
.elements .element { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 8;
  overflow: hidden; }
.hash td:first-child:not([colspan]) { width: 28%; }
tr.opened { border-top: 0; }
.opened > td { padding: 4px 0 12px; max-width: 0; }
.opened pre { max-height: 50vh; }
.opened > td > * + .actions { margin-top: 8px; }
.opened textarea, #redis .key-detail > div > .editor textarea { min-height: 0; height: 140px; }
.replies { font: 12.5px/1.55 var(--mono); white-space: pre-wrap; overflow-wrap: anywhere; }
.replies > * + * { margin-top: 8px; }
.replies .typed { color: var(--accent); }
.replies .error { color: var(--critical); }
.prompt { display: flex; align-items: start; gap: 8px; }
.prompt textarea { flex: 1; font-family: var(--mono); field-sizing: content; resize: vertical;
  scroll-margin: 48px; }
.prompt button { flex: none; }`;

const tables = `
#tables-key:empty::before { content: "Choose a table to see its items."; }
.query, .query-keys { display: flex; flex-wrap: wrap; align-items: center; gap: 8px 16px; }
.query-key, .order { display: flex; align-items: center; gap: 6px; max-width: 100%; }
.query-key input { width: 150px; font-family: var(--mono); }
.items { max-height: 38vh; overflow: auto; }
.items th { position: sticky; top: 0; background: var(--panel); }
.items th, .items td { padding: 4px 16px 4px 0; }
.items td { font: 12.5px/1.5 var(--mono); }
.items bdi { display: block; max-width: 260px; white-space: pre; overflow: hidden;
  text-overflow: ellipsis; }
.items button { display: block; }
.items tbody tr { cursor: pointer; }
.items tbody tr:hover { background: var(--hover); }
.heading.pages { align-items: center; margin-top: 8px; }
.item-detail .heading { align-items: center; margin-bottom: 8px; }
.item-detail .problem { margin-bottom: 8px; }
.item-detail pre { color: var(--text); }
@media (min-width: 761px) {
  #tables { grid-template-columns: 260px minmax(0, 1fr); }
}`;

const cluster = `
.member { overflow-wrap: anywhere; }
.address { display: block; margin-left: 16px; font: 12px var(--mono); color: var(--quiet);
  overflow-wrap: anywhere; }
a.address { color: var(--accent); }
#members-note { font-size: 12px; }
.leader { font-weight: 600; }
#charts { display: grid; grid-template-columns: repeat(4, 1fr); gap: 16px 24px; }
.chart { min-width: 0; color: var(--quiet); font-size: 12px; }
.chart strong { color: var(--text); font-size: 16px; font-weight: 600; margin-right: 4px;
  font-variant-numeric: tabular-nums; }
.chart svg { display: block; width: 100%; height: 48px; border-bottom: 1px solid var(--line); }
.line { fill: none; stroke: var(--accent); stroke-width: 1.5; stroke-linecap: round;
  stroke-linejoin: round; vector-effect: non-scaling-stroke; }
.area { fill: var(--area); }
.mark { stroke: var(--quiet); stroke-width: 1; vector-effect: non-scaling-stroke; }`;

/** The header has no room for the state of the cluster beside the views. */
const tablet = `
@media (min-width: 761px) and (max-width: 1100px) {
  header { flex-wrap: wrap; gap: 0 12px; }
  nav { min-height: 44px; margin-right: auto; }
  #summary { order: 1; flex-basis: 100%; padding-bottom: 8px; }
  #sign-out { max-width: 130px; }
  .heading { flex-wrap: wrap; }
  #keys .bar { flex-wrap: wrap; }
  #search { flex-basis: 100%; }
  .hash .buttons .actions { display: grid; grid-template-columns: repeat(2, max-content);
    gap: 6px 10px; }
}`;

/**
 * On a phone the views are chosen below, where the thumb is, and the chosen key takes the screen.
 */
const phone = `
@media (max-width: 760px) {
  body { font-size: 14px; }
  header { flex-wrap: wrap; padding: 0 12px; gap: 0 12px; }
  nav { position: fixed; inset: auto 0 0; z-index: 1; background: var(--panel);
    border-top: 1px solid var(--line); padding-bottom: env(safe-area-inset-bottom); }
  nav a { flex: auto; justify-content: center; min-height: 48px; padding: 0; font-size: 12px;
    border: 0; border-top: 2px solid transparent; }
  main { padding-bottom: calc(49px + env(safe-area-inset-bottom)); }
  .locked main { padding: 0; }
  #summary .detail { display: none; }
  .columns, .panes { grid-template-columns: minmax(0, 1fr); }
  .scroll { padding: 10px; }
  #charts { grid-template-columns: 1fr 1fr; gap: 16px; }
  input, select, textarea, .editor textarea { font-size: 16px; }
  .row { min-height: 42px; align-items: center; }
  #changes-list .row { flex-wrap: wrap; gap: 0 10px; padding: 6px 12px; }
  #changes-list .name { width: 100%; }
  #changes-list .count, .row time { display: none; }
  .scroll { overflow: auto; }
  .pane.list { border: 0; }
  .pane.detail, .has-key .pane.list { display: none; }
  .has-key .pane.detail { display: block; }
  .back { display: block; margin: 10px 12px 0; min-height: 36px; }
  .key-detail { padding: 12px; }
  .heading { flex-wrap: wrap; }
  .heading .actions button, .editor .actions button { min-height: 36px; padding: 0 14px; }
  [role="treeitem"] { min-height: 42px; align-items: center; }
  .folder::before { margin-top: 0; }
  .small { font-size: 0; gap: 0; }
  .hash .buttons .actions { display: grid; grid-template-columns: repeat(2, max-content);
    gap: 12px 10px; }
  .buttons button.plain { min-height: 32px; margin: -6px 0; }
  .hash .short { white-space: normal; }
  .controls > input { flex-basis: 180px; }
}`;

export const styleCss = `${colours}${frame}${keys}${lists}${redis}${tables}${cluster}${tablet}${phone}\n`;
