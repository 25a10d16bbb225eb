"""Runs a program on a terminal, types into it, and closes the terminal. Prints the exit code, or "running" if it does not end.

Usage: close_terminal.py hangup|silent PROMPT TEXT PROGRAM...
With "silent", the program gets no SIGHUP, like one that is not in the terminal's session.
"""
import fcntl
import os
import select
import struct
import subprocess
import sys
import termios

mode, prompt, text, *program = sys.argv[1:]
master, terminal = os.openpty()
fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 200, 0, 0))
session = ["setsid", "--ctty"] if mode == "hangup" else ["setsid"]
process = subprocess.Popen(session + program, stdin=terminal, stdout=terminal, stderr=terminal)
os.close(terminal)


def wait_for(expected: str) -> None:
    screen = b""
    while expected.encode() not in screen:
        if not select.select([master], [], [], 120)[0]:
            sys.exit(f"{expected} did not appear: {screen!r}")
        output = os.read(master, 4096)
        if b"\x1b[6n" in output:
            os.write(master, b"\x1b[1;1R")
        screen += output


try:
    wait_for(prompt)
    for character in text:
        os.write(master, character.encode())
        wait_for(character)
    os.close(master)
    print(process.wait(30))
except subprocess.TimeoutExpired:
    print("running")
finally:
    process.kill()
