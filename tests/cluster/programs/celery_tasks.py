"""The tasks of the worker. As a program, it is the producer. REDIS_URL names the gateway."""

import os
import sys

from celery import Celery, chord

app = Celery("celery_tasks", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task
def square(number):
    return number ** 2


@app.task
def total(numbers):
    return sum(numbers)


@app.task
def note(number):
    with open("celery.notes", "a") as notes:
        print(number, file=notes)


@app.task(bind=True)
def reluctant(task):
    if task.request.retries < 2:
        raise task.retry(countdown=0.1)
    return task.request.retries


def single_tasks():
    assert square.delay(3).get() == 9
    assert square.apply_async([4], countdown=1).get() == 16
    assert reluctant.delay().get() == 2
    assert isinstance(square.delay("text").get(propagate=False), TypeError)
    assert app.control.ping(["far@localhost"], timeout=60) == [{"far@localhost": {"ok": "pong"}}]


def workflows():
    assert (square.s(3) | square.s()).delay().get() == 81
    assert chord(square.s(number) for number in range(20))(total.s()).get() == 2470


if __name__ == "__main__":
    {"tasks": single_tasks, "workflows": workflows}[sys.argv[1]]()
    print("passed")
