// dashboard: the page at /dashboard, which shows the cluster and its keys in a browser.
//
// routes.ts serves the page, data/ answers its requests, and browser/ is its script.

export { DashboardData, type DashboardOptions } from "./data/index.ts";
export { dashboardReply } from "./routes.ts";
