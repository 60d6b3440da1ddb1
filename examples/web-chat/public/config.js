// The API URLs of the cluster. server.js replaces this file; edit it if you host the page yourself.

/** @type {string[]} */
export const urls = [];
