// Third-party programs that tests run.

import { execFile, execFileSync } from "node:child_process";

/** Whether it can be run; under CI=true it must be. */
export function available(command: string, ...args: readonly string[]): boolean {
  try {
    execFileSync(command, args, { stdio: "ignore", timeout: 20_000 });
    return true;
  } catch (error) {
    if (process.env["CI"] === "true") {
      throw new Error(`${command} ${args.join(" ")} must work under CI`, { cause: error });
    }
    console.log(`skipped: ${command} ${args.join(" ")} does not work`);
    return false;
  }
}

/** Standard output; rejects with what the command said. */
export function run(command: string, ...args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(command, args, { timeout: 60_000 }, (error, stdout, stderr) => {
      if (error === null) {
        resolve(stdout);
      } else {
        reject(new Error(`${command} ${args.join(" ")}\n${stdout}\n${stderr}`, { cause: error }));
      }
    });
  });
}
