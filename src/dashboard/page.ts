// The HTML of the dashboard before its script has loaded data. All addresses are relative, so the
// page also works behind a proxy that serves the member below a path.

/** In the order of the navigation. */
const views = [
  ["keys", "Keys"],
  ["redis", "Redis"],
  ["tables", "Tables"],
  ["changes", "Changes"],
  ["leases", "Locks"],
  ["trash", "Trash"],
  ["cluster", "Cluster"],
  ["users", "Users"],
] as const;

/** Attributes of inputs for key names, which must not be autocorrected. */
const verbatim = 'autocomplete="off" autocapitalize="none" spellcheck="false"';

/** A list of keys beside the chosen one, which on a phone takes its place. */
function panes(id: string, name: string, list: string, listed = "keys"): string {
  return `
<section id="${id}" class="view panes" aria-label="${name}" hidden>
<div class="pane list">${list}</div>
<div class="pane detail">
<button id="${id}-back" class="back" type="button">Back to the ${listed}</button>
<div id="${id}-key" class="chosen"></div>
</div>
</section>`;
}

const keysList = `
<div class="bar">
<input id="search" type="search" placeholder="Find keys"
 aria-label="Find keys by a part of their name" ${verbatim}>
<label class="small">Folders end at
<input id="delimiter" maxlength="8" ${verbatim}></label>
<button id="new-key" type="button" hidden>New key</button>
</div>
<ul id="tree" role="tree" aria-label="Keys"></ul>
<p id="no-keys" class="empty" hidden>There are no keys. Put one: quoratectl put hello world</p>
`;

const redisList = `
<div class="bar">
<input id="redis-search" type="search" placeholder="Find keys, also by a pattern: user:*"
 aria-label="Find Redis keys" maxlength="200" ${verbatim}>
<select id="redis-database" aria-label="Database"></select>
<div class="actions">
<button id="redis-reload" type="button">Reload</button>
<button id="redis-new" type="button" hidden>New key</button>
<button id="redis-console" type="button">Console</button>
</div>
</div>
<div class="rows">
<p id="redis-state" class="quiet" role="status"></p>
<ul id="redis-keys"></ul>
<button id="redis-more" type="button" class="plain" hidden>Show more</button>
</div>
`;

const tablesList = `
<div class="bar">
<input id="tables-search" type="search" placeholder="Find tables" aria-label="Find tables"
 ${verbatim}>
<button id="tables-reload" type="button">Reload</button>
</div>
<div class="rows">
<p id="tables-state" class="quiet" role="status"></p>
<ul id="tables-list"></ul>
</div>
`;

const changesView = `
<section id="changes" class="view list" aria-label="Changes" hidden>
<div class="bar">
<input id="changes-prefix" type="search" placeholder="Below a prefix: config/"
 aria-label="Changes of keys that begin with" ${verbatim}>
<span id="changes-state" class="quiet" role="status"></span>
<button id="changes-pause" type="button">Pause</button>
</div>
<p id="changes-dropped" class="gap quiet" hidden></p>
<div class="rows">
<p id="no-changes" class="quiet">Changes appear here as they happen.</p>
<ol id="changes-list"></ol>
</div>
</section>`;

/** A titled table, with a placeholder for when it has no rows. */
function tableCard(title: string, id: string, empty: string, ...columns: string[]): string {
  const heads = columns.map((column) => `<th scope="col">${column}</th>`).join("");
  return `<div class="card"><h2 id="${id}-title">${title}</h2>
<table aria-labelledby="${id}-title" hidden><thead><tr>${heads}</tr></thead>
<tbody id="${id}"></tbody></table>
<p id="${id}-none" class="quiet" hidden>${empty}</p>
<p id="${id}-unseen" class="quiet" hidden>None was found.</p></div>`;
}

const leasesView = `
<section id="leases" class="view scroll" aria-label="Locks, elections, services and leases" hidden>
<p id="leases-note" class="quiet" hidden></p>
<div class="columns">
${tableCard("Locks", "locks", "Nobody holds a lock.", "Lock", "Held by", "Waiting", "Expires in")}
${tableCard("Elections", "elections", "Nobody leads.", "Name", "Leader", "Waiting", "Expires in")}
</div>
${tableCard(
  "Services",
  "services",
  "No service has registered.",
  "Service",
  "Instance",
  "Address",
  "Expires in",
)}
${tableCard("Other leases", "other-leases", "There are none.", "Lease", "Keys", "Expires in")}
</section>`;

const trashView = `
<section id="trash" class="view scroll" aria-label="Trash" hidden>
<div id="trash-state" role="status"></div>
${tableCard("Trash", "trash-list", "", "Contents", "Undo")}
<p class="quiet">Flushed keys and deleted tables. A restore keeps what was written since.</p>
</section>`;

const clusterView = `
<section id="cluster" class="view scroll" aria-label="Cluster" hidden>
<div class="columns">
<div class="card">
<h2 id="members-title">Members</h2>
<table aria-labelledby="members-title">
<thead><tr>
<th scope="col">Member</th>
<th scope="col">Role</th>
<th scope="col">Round trip</th>
<th scope="col" class="number">Entries behind</th>
</tr></thead>
<tbody id="members"></tbody>
</table>
<p id="members-note" class="quiet"></p>
</div>
<div class="card">
<h2 id="self">This member</h2>
<dl id="facts"></dl>
</div>
</div>
<div class="card">
<h2 id="activity">This member in the last hour</h2>
<div id="charts"></div>
</div>
<div class="card">
<h2>What happened</h2>
<ol id="timeline"></ol>
</div>
</section>`;

const usersView = `
<section id="users" class="view scroll" aria-label="Users" hidden>
<div id="own-permissions" class="card"></div>
<div class="columns">
<div id="users-card" class="card" hidden>
<h2 id="users-title">Users</h2>
<table aria-labelledby="users-title">
<thead><tr><th scope="col">User</th><th scope="col">Roles</th></tr></thead>
<tbody id="users-list"></tbody></table>
</div>
<div id="roles-card" class="card" hidden>
<h2 id="roles-title">Roles</h2>
<table aria-labelledby="roles-title">
<thead><tr><th scope="col">Role</th><th scope="col">May</th></tr></thead>
<tbody id="roles-list"></tbody></table>
</div>
</div>
</section>`;

export const pageHtml = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Quorate</title>
<link rel="icon" href="dashboard/icon.svg">
<link rel="stylesheet" href="dashboard/style.css">
<script type="module" src="dashboard/main.js"></script>
</head>
<body class="loading">
<header>
<h1><img src="dashboard/icon.svg" alt="" width="20" height="20">Quorate</h1>
<nav aria-label="Views">
${views.map(([id, name]) => `<a href="#${id}">${name}</a>`).join("\n")}
</nav>
<p id="summary" role="status">Asking this member…</p>
<button id="sign-out" type="button" hidden>Sign out</button>
</header>
<noscript>
<p class="problem warning">This page needs JavaScript. quoratectl doctor tells as much.</p>
</noscript>
<div id="problems" role="status"></div>
<main>
<form id="sign-in" class="card" hidden>
<h2>Sign in</h2>
<label>User <input name="user" required autocomplete="username" autocapitalize="none"></label>
<label>Password
<input name="password" type="password" required autocomplete="current-password"></label>
<p id="sign-in-state" role="alert"></p>
<button class="primary">Sign in</button>
</form>
${panes("keys", "Keys", keysList)}
${panes("redis", "Redis", redisList)}
${panes("tables", "Tables", tablesList, "tables")}
${[changesView, leasesView, trashView, clusterView, usersView].join("\n")}
</main>
</body>
</html>
`;

export const iconSvg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
<path d="M16 7 7 23h18z" fill="none" stroke="#5b7fd6" stroke-width="2.5"/>
<g fill="#2f5bc4">
<circle cx="16" cy="7" r="5"/><circle cx="7" cy="23" r="5"/><circle cx="25" cy="23" r="5"/>
</g>
</svg>
`;
