// The page keeps only the chat's id, in its address. Everything else comes from the servers.
const chat = new URLSearchParams(location.search).get("chat") ?? crypto.randomUUID();
history.replaceState(null, "", `?${new URLSearchParams({ chat })}`);
const messages = `/chats/${encodeURIComponent(chat)}/messages`;
const RECONNECTING = "The connection is lost. Reconnecting…";

const find = (selector) => document.querySelector(selector);
const notify = (text) => (find("#notice").textContent = text);
const pause = () => new Promise((resolve) => setTimeout(resolve, 1000));

function add(parent, tag, textContent = "", className = "") {
  return parent.appendChild(Object.assign(document.createElement(tag), { textContent, className }));
}

// Each request is safe to repeat, because it names the message or the question.
async function request(path, body) {
  const headers = { "Content-Type": "application/json" };
  const options = body && { method: "PUT", headers, body: JSON.stringify(body) };
  for (let attempt = 0; attempt < 60; attempt++) {
    const response = await fetch(path, options).catch(() => null);
    if (response && response.status < 500) {
      const reply = await response.json();
      notify("");
      if (response.ok) return reply;
      throw new Error(reply.detail[0].msg ?? reply.detail);
    }
    notify(RECONNECTING);
    await pause();
  }
  throw new Error("The servers do not answer. Start them, and reload the page.");
}

// Shows a run's stream until its end. After a lost connection, the browser goes on behind the last event.
function follow(path, answer) {
  const [parts, questions] = [new Map(), new Map()];
  const source = new EventSource(`${path}/stream`);
  const on = (kind, handle) =>
    source.addEventListener(kind, (event) => {
      // The stream's first event replaces the answer from the history.
      if (!hasBegun) answer.replaceChildren();
      hasBegun = true;
      handle(JSON.parse(event.data));
    });
  let [hasGap, hasBegun] = [false, false];
  Object.assign(find("#stop"), { hidden: false, onclick: () => request(`${path}/stop`, {}) });

  on("text", ({ part, text }) => {
    if (!parts.has(part)) parts.set(part, add(answer, "p", "", "text"));
    parts.get(part).append(text);
  });
  on("custom", ({ part, name }) => {
    if (name === "waiting") parts.set(part, add(answer, "p", "The assistant will answer later.", "problem"));
  });
  on("void", ({ part }) => {
    parts.get(part)?.remove();
    parts.delete(part);
  });
  on("question", (question) => questions.set(question.id, ask(path, question, answer)));
  on("decision", ({ id, verdict }) => conclude(questions.get(id), verdict));
  on("gap", () => (hasGap = true));

  return new Promise((resolve) => {
    async function startOver() {
      source.close();
      await pause();
      answer.replaceChildren();
      resolve(follow(path, answer));
    }
    on("reset", startOver);
    on("end", ({ status, text }) => {
      source.close();
      find("#stop").hidden = true;
      answer.querySelectorAll("footer:has(button)").forEach((footer) => footer.remove());
      if (status === "cancelled") {
        add(answer, "p", "Stopped.", "problem");
      } else if (status !== "completed") {
        add(answer, "p", "Something went wrong. Our staff can continue this answer.", "problem");
      } else if (hasGap || parts.size === 0) {
        // An old stream is gone, but the run still has its result.
        parts.forEach((part) => part.remove());
        add(answer, "p", JSON.parse(text).output, "text");
      }
      resolve();
    });
    source.onopen = () => notify("");
    source.onerror = () => {
      notify(RECONNECTING);
      // The browser gives up after an error status, such as a proxy's 502.
      if (source.readyState === EventSource.CLOSED) startOver();
    };
  });
}

function ask(path, question, answer) {
  const card = answer.appendChild(find("#question").content.firstElementChild.cloneNode(true));
  const isOurs = question.reason !== "permission";
  card.querySelector("h3").textContent = isOurs ? "Our staff are checking this payment" : "Make this payment?";
  if (isOurs) card.querySelector("footer").remove();
  for (const [name, value] of Object.entries(question.arguments)) {
    add(card.querySelector("dl"), "dt", name);
    add(card.querySelector("dl"), "dd", value);
  }
  for (const button of card.querySelectorAll("button")) {
    button.onclick = () => request(`${path}/decision`, { question: question.id, approved: button.value === "yes" });
  }
  return card.querySelector("footer");
}

function conclude(footer, verdict) {
  const [textContent, className] = verdict === "approve" ? ["✓ Approved", "approved"] : ["Not approved", "problem"];
  if (footer) Object.assign(footer, { textContent, className });
}

async function showLedger() {
  const payments = await request("/ledger");
  find("#ledger").replaceChildren();
  for (const { receipt, invoice, payee, euros } of payments) {
    const row = add(find("#ledger"), "li");
    add(row, "span", payee);
    add(row, "strong", `€${euros}`);
    add(row, "small", `Invoice ${invoice} · receipt ${receipt}`);
  }
}

// A chat answers its messages in order, so one open stream is enough.
let earlier = Promise.resolve();

function show({ id, text, answer: known }, accepted) {
  add(find("#messages"), "p", text, "user");
  const answer = add(find("#messages"), "div", "", "answer");
  if (known) add(answer, "p", known, "text");
  answer.ariaBusy = true;
  earlier = earlier
    .then(() => accepted)
    .then(() => follow(`${messages}/${id}`, answer))
    .then(showLedger)
    .catch((error) => add(answer, "p", error.message, "problem"))
    .finally(() => (answer.ariaBusy = false));
}

async function send(text) {
  await loaded;
  const id = crypto.randomUUID();
  show({ id, text }, request(`${messages}/${id}`, { text }));
  find("#scroller").scrollTop = 0;
}

addEventListener("unhandledrejection", (event) => notify(event.reason.message));
find("form").onsubmit = (event) => {
  event.preventDefault();
  send(event.target.elements.text.value);
  event.target.reset();
};
for (const button of document.querySelectorAll("#welcome button")) button.onclick = () => send(button.textContent);
const loaded = request(messages).then((sent) => sent.forEach((message) => show(message)));
showLedger();
