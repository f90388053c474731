"""Asks a Prometheus server on the test network."""

import http.client
import json
from typing import Any

from sandbox import Failure
from steps import expect, wait_until


def ask(host: str, path: str) -> Any:
    connection = http.client.HTTPConnection(host, 9090, timeout=30)
    try:
        connection.request("GET", f"/api/v1/{path}")
        return json.load(connection.getresponse())["data"]
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise Failure(f"Prometheus does not answer: {error}") from error
    finally:
        connection.close()


def wait_for_targets(host: str, count: int, name: str) -> None:
    """Waits until it has that many targets, all of them up, and one with this server's name."""
    def all_are_up() -> bool:
        targets = [(target["labels"].get("name"), target["health"], target["lastError"])
                   for target in ask(host, "targets")["activeTargets"]
                   if target["labels"]["job"] == "steward"]
        expect(len(targets) == count and (name, "up", "") in targets
               and all(health == "up" for _, health, _ in targets), f"it has {targets}")
        return True

    wait_until(f"Prometheus has {count} targets that are up, including {name}", all_are_up)
    expect(ask(host, "rules")["groups"], "Prometheus has not loaded the alerts")
