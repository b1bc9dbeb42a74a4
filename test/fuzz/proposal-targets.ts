// Commands that another member forwards to the leader: what is taken into the log can be applied.

import * as fc from "fast-check";
import type { LogIndex, Term } from "../../src/base/index.ts";
import { codecOf, messageArbitrary } from "../wire/messages.ts";
import { engineOf, loading, makeStates, open } from "./member-state.ts";
import { edits, mutate } from "./mutate.ts";
import { boundedAsync } from "./target.ts";
import type { Target } from "./target.ts";

const command = fc
  .tuple(
    messageArbitrary("quoratepb.Command").filter(({ body }) => body !== undefined),
    fc.oneof(fc.constant([]), edits),
  )
  .map(([message, list]) => mutate(codecOf("quoratepb.Command").encode(message), list));

const states = makeStates();

const proposals: Target = {
  name: "forwarded proposals",
  runs: 300,
  property: fc.property(fc.array(command, { minLength: 1, maxLength: 8 }), async (list) => {
    const opened = await open(await engineOf((await states)[1] ?? []));
    let { index } = opened.applied;
    const { applier } = opened.state;
    for (const bytes of list.filter((each) => applier.faultOf(each) === undefined)) {
      index = (index + 1) as LogIndex;
      await boundedAsync([], () =>
        loading(opened, () => applier.apply({ index, term: 1 as Term, data: bytes })),
      );
    }
  }),
};

export const proposalTargets: readonly Target[] = [proposals];
