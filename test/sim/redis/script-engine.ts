// The engine for scripts in one process, as a real member has its own: what it has compiled is gone
// with it, and may differ from what others have.

import { MissingRecords } from "../../../src/state/paging/index.ts";
import type { Reply } from "../../../src/protocols/redis/resp/reply.ts";
import { LuaEngine } from "../../../src/protocols/redis/scripting/engine.ts";
import type { Marks } from "../marks.ts";

export class SimScriptEngine extends LuaEngine {
  readonly #marks: Marks;

  constructor(marks: Marks) {
    super();
    this.#marks = marks;
  }

  override run(...args: Parameters<LuaEngine["run"]>): Reply {
    return this.#watched(() => super.run(...args));
  }

  override call(...args: Parameters<LuaEngine["call"]>): Reply {
    return this.#watched(() => super.call(...args));
  }

  #watched(run: () => Reply): Reply {
    try {
      return run();
    } catch (error) {
      if (error instanceof MissingRecords) {
        this.#marks.hit("redis script tried again");
      }
      throw error;
    }
  }
}
