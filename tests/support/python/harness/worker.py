# SPDX-License-Identifier: MIT
"""A worker that runs nothing, and reports the outcomes that its tasks ask for."""
import json
import threading


def scripted(*ends, **members):
    """Return the members of a task whose attempts end with these reports. The last one is repeated."""
    return {"argv": ["true"], "tags": ["scripted"], "env": {"ENDS": json.dumps(ends)}, **members}


def start_scripted(client, name="scripted"):
    """Serve the tasks of scripted() until the site closes. An array's index I gets the I-th report instead."""
    beat = {"name": name, "incarnation": 1, "number": 0, "max_tasks": 8, "reports": [],
            "tags": ["scripted", "dtss:2", "dtss:3", "dtss:4", "dtss:5"]}
    stop = threading.Event()

    def serve():
        while not stop.is_set():
            beat["number"] += 1
            beat["held"] = [{**{key: report[key] for key in ("task", "fence", "attempt")}, "state": "ended"}
                            for report in beat["reports"]]
            response = client.call(f"/workers/{name}/poll?wait_ms=100", beat)
            beat.update({key: response["answer"][key] for key in ("epoch", "identity") if "answer" in response},
                        reports=[])
            for assigned in response.get("assign", []):
                attempt = {key: assigned[key] for key in ("task", "fence", "attempt")}
                ends = json.loads(assigned["spec"]["env"]["ENDS"])
                end = ends[min(int(assigned["spec"].get("array", attempt["attempt"])), len(ends)) - 1]
                beat["fence_seen"] = max(beat.get("fence_seen", 0), attempt["fence"])
                beat["reports"].append({**attempt, "kind": "ended", "cause": "exit", **end})

    thread = threading.Thread(target=serve)
    thread.start()
    client.site.callback(thread.join)
    client.site.callback(stop.set)
