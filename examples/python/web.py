# SPDX-License-Identifier: MIT
"""
A web server that responds immediately and leaves slow work to background workers. Both use jobs.db:

    gunicorn --preload --workers 4 web:app
    python3 -m dtss work web:q --processes 2
"""
import dtss
from flask import Flask, jsonify, request, url_for

app = Flask(__name__)
q = dtss.open("jobs.db")


@q.task(retries=3, timeout=60)
def count_words(text):
    return {"words": len(text.split())}


@app.post("/texts")
def submit():
    job = count_words.submit(request.get_data(as_text=True))
    return "", 202, {"Location": url_for("show", id=job.id)}


@app.get("/texts/<int:id>")
def show(id):
    job = q.job(id)
    state = job.state
    return jsonify(state=state, result=job.result() if state == "succeeded" else None)
