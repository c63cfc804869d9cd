"""Front ends for tests. Each checks a stream with its protocol's models and rules, and keeps what a page would show."""

import json
import time
import uuid

import httpx
from ag_ui import core
from pydantic import TypeAdapter
from pydantic_ai.ui.vercel_ai import response_types
from pydantic_ai.ui.vercel_ai.request_types import RequestData
from support import PATIENCE

HTTP = httpx.Client(timeout=PATIENCE, trust_env=False, limits=httpx.Limits(max_keepalive_connections=0))


def new_id():
    return uuid.uuid4().hex


class Page:
    def __init__(self, url, user="ann", thread=None):
        self.url, self.user, self.thread = url, user, thread or new_id()
        self.messages, self.events, self.error = [], [], None
        self.trigger = {}

    def send(self, until=None):
        """Posts the conversation, and reads the answer. The tab is closed as soon as `until` holds."""
        self.sent = json.loads(json.dumps(self.body()))
        self.trigger = {}
        return self.read("POST", self.url, self.sent, until)

    def resend(self):
        """Posts a copy of the last request, as a proxy does whose connection has broken."""
        self.messages = json.loads(json.dumps(self.sent["messages"]))
        return self.read("POST", self.url, self.sent)

    def user_places(self):
        return [index for index, message in enumerate(self.messages) if message["role"] == "user"]

    def regenerate(self, turn=-1):
        del self.messages[self.user_places()[turn] + 1 :]
        self.trigger = {"trigger": "regenerate-message"}
        self.resume = None
        return self

    def edit(self, text, turn=-1):
        id = self.regenerate(turn).messages.pop()["id"]
        self.write(text).messages[-1]["id"] = id
        self.trigger = {"messageId": id}
        return self

    def call(self, method):
        response = HTTP.request(method, f"{self.url.partition('?')[0]}/{self.thread}", headers={"user": self.user})
        return response.raise_for_status().json()

    def stop(self):
        return self.call("DELETE")

    def load(self):
        """Opens the conversation in a new tab."""
        history = self.call("GET")
        self.messages = history["messages"]
        self.status = history["status"]
        self.asked = history.get("interrupts")
        self.state = history.get("state")
        self.resume = None
        return self

    def turns(self):
        """Each text of the user, with what `shown` says of its answer."""
        places = self.user_places()
        turns = []
        for start, end in zip(places, [*places[1:], None], strict=False):
            turn = type(self)("")
            turn.messages = self.messages[start:end]
            said = turn.messages[0]
            turns.append((said.get("content") or said["parts"][-1]["text"], turn.shown()))
        return turns

    def read(self, method, url, body=None, until=None):
        self.events, self.error, self.open = [], None, set()
        with HTTP.stream(method, url, json=body, headers={"user": self.user}) as response:
            assert response.status_code == 200, (response.status_code, response.read())
            assert response.headers["content-type"].startswith("text/event-stream")
            deadline = time.monotonic() + PATIENCE
            for line in response.iter_lines():
                assert time.monotonic() < deadline, self.events
                if line.startswith("data: "):
                    self.apply(line.removeprefix("data: "))
                    if until is not None and until():
                        return self
        assert self.is_over() and not self.open, self.events
        return self

    def reload(self):
        """Forgets the answer to the last message."""
        while self.messages[-1]["role"] != "user":
            self.messages.pop()
        return self

    def answer_messages(self):
        last = max(index for index, message in enumerate(self.messages) if message["role"] == "user")
        return self.messages[last + 1 :]

    def kinds(self):
        return [event["type"] for event in self.events]


class AGUIPage(Page):
    EVENT = TypeAdapter(core.Event)
    version = "1.0"

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.state, self.tools, self.resume, self.asked = {}, [], None, []

    def write(self, content):
        self.messages.append({"id": new_id(), "role": "user", "content": content})
        self.resume = None
        return self

    def decide(self, approved, reason=""):
        return self.reply({"approved": approved, "reason": reason})

    def reply(self, payload):
        assert self.asked
        self.resume = [{"interruptId": each["id"], "status": "resolved", "payload": payload} for each in self.asked]
        return self

    def dismiss(self):
        self.resume = [{"interruptId": each["id"], "status": "cancelled"} for each in self.asked]
        return self

    def attach(self, media_type, data):
        file = {"type": media_type.partition("/")[0], "source": {"type": "data", "value": data, "mimeType": media_type}}
        self.messages[-1]["content"] = [file, {"type": "text", "text": self.messages[-1]["content"]}]
        return self

    def failed_calls(self):
        return [self.calls()[each["toolCallId"]]["name"] for each in self.answer_messages() if each.get("error")]

    def is_at_rest(self):
        return not self.asked

    def body(self):
        fields = {"messages": self.messages, "state": self.state, "tools": self.tools, "resume": self.resume}
        fields["protocolVersion"] = self.version
        return {"threadId": self.thread, "runId": new_id(), "context": [], "forwardedProps": {}} | fields

    def is_over(self):
        return bool(self.events) and self.events[-1]["type"] in ("RUN_FINISHED", "RUN_ERROR")

    def apply(self, data):
        assert not self.EVENT.validate_json(data).model_extra and not self.is_over()
        self.events.append(event := json.loads(data))
        kind, id = event["type"], event.get("toolCallId") or event.get("messageId")
        assert (kind == "RUN_STARTED") == (len(self.events) == 1)
        if kind.endswith("_START"):
            assert id not in self.open
            self.open.add(id)
        elif kind.endswith(("_CONTENT", "_ARGS", "_END")):
            assert id in self.open
            self.open -= {id} if kind.endswith("_END") else set()
        if kind == "RUN_STARTED":
            self.asked = []
        elif kind == "TEXT_MESSAGE_CONTENT":
            message = self.assistant(id)
            message["content"] = message.get("content", "") + event["delta"]
        elif kind == "TOOL_CALL_START":
            call = {"id": id, "type": "function", "function": {"name": event["toolCallName"], "arguments": ""}}
            self.assistant(event["parentMessageId"]).setdefault("toolCalls", []).append(call)
        elif kind == "TOOL_CALL_ARGS":
            self.calls()[id]["arguments"] += event["delta"]
        elif kind == "TOOL_CALL_RESULT":
            assert id in self.calls()
            self.messages.append(
                {"id": event["messageId"], "role": "tool", "toolCallId": id, "content": event["content"]}
            )
        elif kind == "MESSAGES_SNAPSHOT":
            self.messages = json.loads(data)["messages"]
        elif kind == "STATE_SNAPSHOT":
            self.state = event["snapshot"]
        elif kind == "RUN_FINISHED":
            self.asked = event.get("outcome", {}).get("interrupts", [])
        elif kind == "RUN_ERROR":
            self.error = event["message"]

    def assistant(self, id):
        if all(message["id"] != id for message in self.messages):
            self.messages.append({"id": id, "role": "assistant"})
        return next(message for message in self.messages if message["id"] == id)

    def calls(self):
        return {call["id"]: call["function"] for message in self.messages for call in message.get("toolCalls", ())}

    def questions(self):
        return [self.calls()[each["toolCallId"]]["name"] if "toolCallId" in each else each for each in self.asked]

    def own_events(self):
        return [event["value"] for event in self.events if event["type"] == "CUSTOM"]

    def shown(self):
        """The answer to the last message: texts, and a pair of the tool and its result for each call."""
        messages, shown = self.answer_messages(), []
        results = [(each["toolCallId"], each["content"]) for each in messages if each["role"] == "tool"]
        assert len(dict(results)) == len(results)
        for message in (each for each in messages if each["role"] == "assistant"):
            shown += [message["content"]] if message.get("content") else []
            shown += [
                (call["function"]["name"], dict(results).get(call["id"])) for call in message.get("toolCalls", ())
            ]
        return shown


class VercelPage(Page):
    REQUEST = TypeAdapter(RequestData)
    CHUNKS = {kind.model_fields["type"].default: kind for kind in response_types.BaseChunk.__subclasses__()}

    def write(self, text):
        self.messages.append({"id": new_id(), "role": "user", "parts": [{"type": "text", "text": text}]})
        return self

    def decide(self, approved, reason=""):
        assert self.questions()
        for part in (part for part in self.parts() if part.get("state") == "approval-requested"):
            part["state"] = "approval-responded"
            part["approval"] |= {"approved": approved, "reason": reason}
        assert all(part.get("state") != "input-available" for part in self.last_step()), "the SDK would not send it"
        return self

    def reply(self, output):
        self.parts()[-1].update(state="output-available", output=output)
        return self

    def dismiss(self):
        self.parts()[-1].update(state="output-error", errorText="Dismissed.")
        return self

    def attach(self, media_type, data):
        file = {"type": "file", "mediaType": media_type, "url": f"data:{media_type};base64,{data}"}
        self.messages[-1]["parts"].insert(0, file)
        return self

    def failed_calls(self):
        failed = (part for part in self.parts() if part.get("state") in ("output-error", "output-denied"))
        return [part["type"].removeprefix("tool-") for part in failed]

    def is_at_rest(self):
        """Whether the page asks nothing, and none of the SDK's rules would send another request."""
        states = [part["state"] for part in self.last_step() if "toolCallId" in part]
        return not self.questions() and (not states or "input-available" in states)

    def body(self):
        body = {"trigger": "submit-message", "id": self.thread, "messages": self.messages} | self.trigger
        self.REQUEST.validate_python(body)
        return body

    def is_over(self):
        return self.kinds()[-1:] == ["done"]

    def parts(self):
        return self.messages[-1]["parts"] if self.messages[-1]["role"] == "assistant" else []

    def apply(self, data):
        assert not self.is_over()
        self.events.append(chunk := {"type": "done"} if data == "[DONE]" else json.loads(data))
        kind = chunk["type"]
        if kind != "reset-step":  # Only version 7 has it.
            self.CHUNKS.get(kind, response_types.DataChunk).model_validate(chunk, extra="forbid")
        if kind == "start":
            self.texts = {}
            if self.messages[-1]["role"] == "user":
                self.messages.append({"role": "assistant", "parts": []})
            self.messages[-1]["id"] = chunk.get("messageId") or self.messages[-1].get("id") or new_id()
        elif kind == "start-step":
            self.parts().append({"type": "step-start"})
        elif kind in ("finish-step", "reset-step"):
            assert kind == "reset-step" or not self.open
            self.open.clear()
            while kind == "reset-step" and self.parts()[-1]["type"] != "step-start":
                self.parts().pop()
        elif kind == "text-start":
            self.open.add(chunk["id"])
            self.parts().append({"type": "text", "text": ""})
            self.texts[chunk["id"]] = self.parts()[-1]
        elif kind == "text-delta":
            assert chunk["id"] in self.open
            self.texts[chunk["id"]]["text"] += chunk["delta"]
        elif kind == "text-end":
            self.open.remove(chunk["id"])
        elif kind.startswith("tool-") and kind not in ("tool-input-start", "tool-input-delta"):
            self.change_call(kind, chunk)
        elif kind == "done":  # The SDK does not pass an empty step on to its page.
            while self.parts()[-1:] == [{"type": "step-start"}]:
                self.parts().pop()
        elif kind == "error":
            self.error = chunk["errorText"]

    def change_call(self, kind, chunk):
        id = chunk["toolCallId"]
        if kind == "tool-input-available" and all(part.get("toolCallId") != id for part in self.last_step()):
            self.parts().append({"type": f"tool-{chunk['toolName']}", "toolCallId": id})
        (part,) = (part for part in self.parts() if part.get("toolCallId") == id)
        part["state"] = "approval-requested" if kind == "tool-approval-request" else kind.removeprefix("tool-")
        part.pop("output", None)
        part.pop("errorText", None)
        part.update({name: chunk[name] for name in ("input", "output", "errorText") if name in chunk})
        part["preliminary"] = chunk.get("preliminary")
        if not part["preliminary"]:
            del part["preliminary"]
        if kind == "tool-approval-request":
            part["approval"] = {"id": chunk["approvalId"]}

    def last_step(self):
        starts = [count for count, part in enumerate(self.parts(), 1) if part["type"] == "step-start"]
        return self.parts()[max(starts, default=0) :]

    def questions(self):
        return [
            part["type"].removeprefix("tool-") for part in self.parts() if part.get("state") == "approval-requested"
        ]

    def own_events(self):
        return [chunk["data"] for chunk in self.events if chunk["type"].startswith("data-")]

    def shown(self):
        def result(part):
            if part.get("preliminary"):
                return None
            return "denied" if part["state"] == "output-denied" else part.get("output", part.get("errorText"))

        parts = [part for part in self.parts() if part.get("text") or "toolCallId" in part]
        return [part.get("text") or (part["type"].removeprefix("tool-"), result(part)) for part in parts]


PAGES = {"ag_ui": AGUIPage, "vercel_ai": VercelPage}
