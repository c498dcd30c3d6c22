"""Keeps a test from inheriting the data of a workload that an earlier test has deleted."""
import json


def forget_data(cluster):
    """A workload returns to the node of a deleted one with the same name, unless one with `data: none` came between."""
    deleted = {event["subject"].removeprefix("workload/") for event in cluster.events(cluster.data_forgotten_until)
               if event["kind"] == "workload-stopped"}
    for name in deleted - cluster.workloads().keys():
        cluster.apply(json.dumps({"name": name, "replicas": 0, "command": ["/bin/true"], "data": "none"}))
        cluster.remove(name)
    cluster.data_forgotten_until = cluster.last_event()
    return True
