# SPDX-License-Identifier: MIT
"""
A page that shows a job's tokens as they are emitted, continues after a reload, and cancels the job with its children:

    flask --app live run
    python3 -m dtss work live:q --threads 8
"""
import json
import time
import uuid
from pathlib import Path
from typing import Iterator, List

import dtss
from flask import Flask, Response, jsonify, request

app = Flask(__name__)
q = dtss.open("jobs.db")


def model(prompt: str) -> Iterator[str]:
    """This takes the place of a language model's streaming API."""
    for word in prompt.split() * 20:
        time.sleep(0.1)
        yield word + " "


@q.step(retries=2)
def write(prompt: str) -> str:
    text = ""
    dtss.emit({"replace": text})  # A second try must not continue the text of the first.
    for token in model(prompt):
        dtss.emit({"append": token})
        text += token
    return text


@q.task(durable=True)
def research(source: str) -> str:
    dtss.sleep(60)
    return f"[{source}] "


@q.task(durable=True, retries=2)
def answer(prompt: str) -> List[str]:
    sources = research.submit_many([("books",), ("papers",)])
    text = write(prompt)
    dtss.emit({"replace": text})  # After a restart, a completed step does not emit its tokens again.
    citations = sources.results()
    for citation in citations:
        dtss.emit({"append": citation})
    return [text, *citations]


@app.get("/")
def page() -> str:
    return Path(__file__).with_suffix(".html").read_text()


@app.post("/answers")
def submit() -> Response:
    key = uuid.uuid4().hex  # Unlike a job's ID, it cannot be guessed.
    answer.options(key=key).submit(request.get_json()["prompt"])
    return jsonify(key=key)


@app.get("/answers/<key>")
def watch(key: str) -> Response:
    """Relay the job's values, so that the browser needs no access to the scheduler."""
    job = q.job(key=key)
    events = job.stream(request.headers.get("Last-Event-ID") or request.args.get("cursor") or None)

    def relay() -> Iterator[str]:
        for event in events:
            yield f"id: {event.cursor}\nevent: {event.kind}\ndata: {json.dumps(event.value)}\n\n"
        yield f"event: end\ndata: {job.state}\n\n"

    return Response(relay(), mimetype="text/event-stream")


@app.delete("/answers/<key>")
def cancel(key: str) -> Response:
    q.job(key=key).cancel()
    return Response(status=204)
