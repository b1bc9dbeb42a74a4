/** The version of Redis whose commands and replies clients find here. */
export const redisVersion = "7.4.0";
