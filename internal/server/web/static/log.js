// Renders terminal output. Only colours and bold are interpreted; text never becomes markup.

const escape = "\u001b";
const sequence = new RegExp(`${escape}\\[([0-9;?]*)([@-~])`, "g");
const unfinished = new RegExp(`${escape}(\\[[0-9;?]{0,40})?$`);
const charactersMax = 1_000_000;

/** @param {string} text */
export function stripColours(text) {
  return text.replace(sequence, "");
}

export class LogView {
  #element;
  #held = "";
  #colour = "";
  #bold = false;
  #size = 0;
  #scheduled = false;

  /** @param {HTMLElement} element */
  constructor(element) {
    this.#element = element;
  }

  /**
   * Queues text. Batching keeps a long log from being laid out chunk by chunk.
   * @param {string} text
   */
  append(text) {
    this.#held += text;
    if (this.#held.length > charactersMax) {
      this.#held = this.#held.slice(-charactersMax);
      this.#element.classList.add("trimmed");
    }
    if (!this.#scheduled) setTimeout(() => this.#render(), 50);
    this.#scheduled = true;
  }

  #render() {
    const log = this.#element;
    const following = log.scrollHeight - log.scrollTop - log.clientHeight < 40;
    const end = unfinished.exec(this.#held)?.index ?? this.#held.length;
    const parts = this.#held.slice(0, end).split(sequence);
    this.#held = this.#held.slice(end);
    this.#scheduled = false;
    for (let i = 0; i < parts.length; i += 3) {
      this.#write(parts[i]);
      if (parts[i + 2] === "m") this.#setStyle(parts[i + 1].split(";").map(Number));
    }
    while (this.#size > charactersMax && log.firstChild) {
      this.#size -= log.firstChild.textContent?.length ?? 0;
      log.firstChild.remove();
      log.classList.add("trimmed");
    }
    if (following) log.scrollTop = log.scrollHeight;
  }

  /** @param {string} text */
  #write(text) {
    if (!text) return;
    const className = `${this.#colour} ${this.#bold ? "ansi-bold" : ""}`.trim();
    this.#element.append(className ? Object.assign(document.createElement("span"), { className, textContent: text }) : text);
    this.#size += text.length;
  }

  /** @param {number[]} codes */
  #setStyle(codes) {
    for (const code of codes) {
      if (code === 38 || code === 48) return; // the rest are the arguments of an extended colour
      if (code === 0 || code === 1 || code === 22) this.#bold = code === 1;
      if (code === 0 || code === 39) this.#colour = "";
      if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) this.#colour = `ansi-${code % 10}`;
    }
  }
}
