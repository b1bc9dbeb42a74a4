// DescribeEndpoints, for clients with endpoint discovery: they stay with the address that they use.

import type { Handlers } from "../context.ts";

export const endpointOperations: Handlers = {
  DescribeEndpoints: (_input, { authority }) => ({
    Endpoints: [{ Address: authority, CachePeriodInMinutes: 1440 }],
  }),
};
