import { load, showOffline } from "./live.js";

/**
 * Reads server-sent events until the "end" event. It reconnects by itself, because
 * EventSource gives up after an HTTP error, such as a proxy's during a restart.
 * @param {string} url
 * @param {string} after the ID of the last event already seen
 * @param {(data: string) => void} receive
 * @returns {Promise<void>}
 */
export function follow(url, after, receive) {
  return new Promise((resolve) => {
    const connect = () => {
      const source = new EventSource(`${url}?after=${after}`);
      let opened = false;
      source.addEventListener("open", () => {
        opened = true;
        showOffline(false);
      });
      source.addEventListener("message", (event) => {
        after = event.lastEventId;
        receive(JSON.parse(event.data));
      });
      source.addEventListener("end", () => {
        source.close();
        resolve();
      });
      source.addEventListener("error", async () => {
        source.close();
        if (!opened) await load(location.href); // tells an ended session from an outage
        setTimeout(connect, opened ? 100 : 2000);
      });
    };
    connect();
  });
}
