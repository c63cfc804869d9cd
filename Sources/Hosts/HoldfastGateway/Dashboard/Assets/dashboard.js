// Keeps an open page up to date. Every page and every form also works without this script.
//
// Nothing moves under the pointer or the focus. A question's card stays where it is, also after its answer. Any other
// change is first tried on an invisible copy of the page, and waits if it would move a control that the person is at.
"use strict";

const seconds = Number(document.body.dataset.refresh);
const live = document.getElementById("live");
const news = document.getElementById("news");
const main = document.querySelector("main");
// How near to the pointer a control must stay as it is, in pixels.
const REACH = 32;
// A finger announces itself by no movement. So a button takes no press for this long after it has moved, in ms.
const SETTLING = 700;
const movedAt = new WeakMap();
let pointer = null;
let timer = 0;
let isHeld = false;
// Counts the person's answers. A page that was requested before one is out of date.
let answers = 0;

// Not `node.id`: in a form, that can be a field with this name.
const id = (node) => node?.getAttribute?.("id");
const find = (parent, name) => [...parent.childNodes].find((node) => id(node) === name);

// Returns the node after it.
function remove(node) {
  const next = node.nextSibling;
  node.remove();
  return next;
}

// Makes `old` like `fresh` and keeps what the person does: opened details, typed text, the focus, the selection.
function update(old, fresh) {
  const isOwn = (name) => name === "open" || name === "style";
  for (const { name, value } of fresh.attributes) {
    if (!isOwn(name) && old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  for (const { name } of [...old.attributes]) {
    if (!isOwn(name) && !fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  if (["TEXTAREA", "INPUT", "SELECT"].includes(old.tagName)) return;
  if (id(old) === "cards") return updateCards(old, fresh);
  let place = old.firstChild;
  for (const child of [...fresh.childNodes]) {
    let match = place;
    if (id(child)) match = find(old, id(child));
    else if (id(place)) match = null;
    if (match && match.nodeName === child.nodeName) {
      // What has gone makes room first, because to move an element would take the focus from it.
      while (place !== match && !(id(place) && find(fresh, id(place)))) place = remove(place);
      if (match !== place) old.insertBefore(match, place);
      if (match.nodeType === Node.ELEMENT_NODE) update(match, child);
      else if (match.data !== child.data) match.data = child.data;
      place = match.nextSibling;
    } else {
      old.insertBefore(document.importNode(child, true), place);
    }
  }
  while (place) place = remove(place);
}

// No card goes, and new ones come last.
function updateCards(old, fresh) {
  for (const card of fresh.children) {
    const known = find(old, id(card));
    if (!known) old.append(document.importNode(card, true));
    else if (!known.querySelector(".final, .problem")) update(known, card);
  }
}

// Shows the answers of `fresh` in a card, which keeps its height.
// `mayGrow`: whether the person has caused the change, and so is at this card and not at one below it.
function showAnswer(card, fresh, mayGrow) {
  const box = card.querySelector(".answers");
  const hadFocus = box.contains(document.activeElement);
  const height = `${box.getBoundingClientRect().height}px`;
  const now = fresh.querySelector(".answers");
  Object.assign(box.style, mayGrow ? { minHeight: height } : { height, overflow: "auto" });
  if (now.querySelector(".final")) box.replaceChildren(...document.importNode(now, true).childNodes);
  else update(box, now);
  if (hadFocus && !box.contains(document.activeElement)) box.focus({ preventScroll: true });
}

// The controls in `root`, each with what it does and where it is.
function controls(root) {
  return [...root.querySelectorAll("a, button, input, textarea, select, summary")].flatMap((node) => {
    const box = node.getBoundingClientRect();
    if (!box.width) return [];
    const meaning = [id(node.closest("[id]")), node.getAttribute("href"), node.name, node.tagName];
    if (node.tagName === "BUTTON") {
      // A colleague can change the arguments that this button agrees to.
      const agreed = node.form?.querySelector("input[name=arguments]")?.value;
      meaning.push(node.form?.getAttribute("action"), node.textContent, agreed);
    }
    return [{ node, box, key: JSON.stringify([meaning, Math.round(box.x), Math.round(box.y)]) }];
  });
}

const isNearPointer = ({ box }) =>
  pointer &&
  pointer.x > box.left - REACH && pointer.x < box.right + REACH &&
  pointer.y > box.top - REACH && pointer.y < box.bottom + REACH;

// Whether the change would take away, move or bring a control where the person is.
function disturbs(fresh) {
  if (main.querySelector("input:checked")) return true;
  const before = controls(main);
  const { left, top, width } = main.getBoundingClientRect();
  const copy = main.cloneNode(true);
  Object.assign(copy.style, {
    position: "fixed", left: `${left}px`, top: `${top}px`, width: `${width}px`, margin: 0, visibility: "hidden",
  });
  update(copy, fresh);
  document.body.append(copy);
  const after = controls(copy);
  copy.remove();
  const lacks = (list, { key }) => !list.some((other) => other.key === key);
  return (
    before.some((one) => (isNearPointer(one) || one.node === document.activeElement) && lacks(after, one)) ||
    after.some((one) => isNearPointer(one) && lacks(before, one))
  );
}

function apply(fresh) {
  const before = new Set(controls(main).map(({ key }) => key));
  const headline = main.querySelector("h1").textContent;
  update(main, fresh);
  for (const { node, key } of controls(main)) if (!before.has(key)) movedAt.set(node, performance.now());
  if (main.querySelector("h1").textContent !== headline) news.textContent = main.querySelector("h1").textContent;
}

async function load(address, options) {
  const response = await fetch(address, { headers: { Accept: "text/html" }, ...options });
  return { ok: response.ok, page: new DOMParser().parseFromString(await response.text(), "text/html") };
}

// Asks what became of the cards that the page no longer has.
async function closeCards(page) {
  for (const card of main.querySelectorAll(".ask")) {
    if (card.querySelector(".final")) continue;
    const fresh = page.getElementById(id(card)) ?? (await load(card.dataset.href)).page.getElementById(id(card));
    if (fresh?.querySelector(".final") && !card.querySelector(".final")) showAnswer(card, fresh, false);
  }
}

// `isWanted`: whether the person has asked for the changes.
async function refresh(isWanted) {
  try {
    const known = answers;
    const { ok, page } = await load(location.href);
    if (!ok) throw new Error("refused");
    if (live.getAttribute("aria-pressed") === "false") return;
    await closeCards(page);
    if (known === answers) {
      update(document.querySelector("nav"), page.querySelector("nav"));
      document.title = page.title;
      isHeld = !isWanted && disturbs(page.querySelector("main"));
      if (!isHeld) apply(page.querySelector("main"));
      live.textContent = isHeld ? "Show changes" : "Live";
      live.classList.toggle("wait", isHeld);
    }
  } catch {
    live.textContent = "Not connected";
  }
  plan();
}

function plan() {
  clearTimeout(timer);
  if (seconds > 0 && live.getAttribute("aria-pressed") === "true" && !document.hidden) {
    timer = setTimeout(() => refresh(false), seconds * 1000);
  }
}

// Sends an answer without leaving the page.
async function answer(card, form, button) {
  const box = card.querySelector(".answers");
  if (box.getAttribute("aria-busy") === "true") return;
  box.setAttribute("aria-busy", "true");
  box.querySelector(".problem")?.remove();
  let problem = "The gateway did not answer. Look at the run before you answer again.";
  try {
    const body = new URLSearchParams(new FormData(form, button));
    const { ok, page } = await load(form.getAttribute("action"), { method: "POST", body });
    problem = ok ? null : page.querySelector(".lead").textContent;
    // A colleague may have been faster. Then the card says what counts.
    const fresh = (ok ? page : (await load(card.dataset.href)).page).getElementById(id(card));
    if (ok || fresh.querySelector(".final")) showAnswer(card, fresh, true);
  } catch {
    // The sentence above says it.
  }
  answers += 1;
  box.removeAttribute("aria-busy");
  if (!problem) return;
  const line = Object.assign(document.createElement("p"), { className: "problem risk", textContent: problem });
  line.setAttribute("role", "alert");
  box.append(line);
}

document.addEventListener("click", (event) => {
  const button = event.target.closest("main form[method=post] button");
  // The second click of a double click may hit what the first one has brought, even on another page.
  if (button && (event.detail > 1 || performance.now() - (movedAt.get(button) ?? -SETTLING) < SETTLING)) {
    event.preventDefault();
  }
});
document.addEventListener("submit", (event) => {
  const card = event.target.closest(".ask");
  if (!card) return;
  event.preventDefault();
  answer(card, event.target, event.submitter);
});
for (const kind of ["pointerover", "pointermove", "pointerdown"]) {
  document.addEventListener(kind, (event) => {
    pointer = event.pointerType === "touch" ? null : { x: event.clientX, y: event.clientY };
  });
}
document.documentElement.addEventListener("pointerleave", () => (pointer = null));

if (seconds > 0) {
  live.hidden = false;
  live.addEventListener("click", () => {
    const on = isHeld || live.getAttribute("aria-pressed") === "false";
    live.setAttribute("aria-pressed", String(on));
    live.textContent = on ? "Live" : "Paused";
    if (on) refresh(true);
  });
  document.addEventListener("visibilitychange", () => (document.hidden ? clearTimeout(timer) : refresh(false)));
  plan();
}
