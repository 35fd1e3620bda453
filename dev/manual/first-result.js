// Prints the first result of the built site's search for each argument; dev/test-dist runs it.
import { readdirSync, readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";

// The message types of the theme's search worker.
const SETUP = 0;
const QUERY = 2;

const folder = "target/site/assets/javascripts/workers";
const script = readdirSync(folder).find((name) => name.endsWith(".js"));
let handle, reply;
const worker = {
  console,
  addEventListener: (_, listener) => handle = listener,
  postMessage: (message) => reply = message,
};
worker.self = worker;
runInNewContext(readFileSync(`${folder}/${script}`, "utf8"), worker);

const index = JSON.parse(readFileSync("target/site/search/search_index.json"));
await handle({ data: { type: SETUP, data: { ...index, options: {} } } });
for (const query of Deno.args) {
  await handle({ data: { type: QUERY, data: query } });
  console.log(reply.data.items[0]?.[0].location);
}
