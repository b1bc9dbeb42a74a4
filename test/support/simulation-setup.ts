// A worker runs many files, and a simulated cluster must not outlive its own.

import { afterAll } from "vitest";
import { stopFollowing } from "../sim/outcomes.ts";

afterAll(stopFollowing);
