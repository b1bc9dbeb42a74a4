/** The version whose commands are understood; clients compare it. */
export const version = "1.6.18";
