"""The real AWS CLI without its start-up, which takes most of the CPU time of a call.

    python warm_aws.py SOCKET                 loads the CLI, prints a line, and serves until its input ends
    python -IS warm_aws.py SOCKET ARGUMENT…   behaves as `aws ARGUMENT…`

The server forks for each call. The child takes the caller's arguments, environment, folder and standard streams.
"""

import marshal
import os
import socket
import sys

STREAMS = [0, 1, 2]
REQUEST_BYTE_LIMIT = 1 << 17
SERVICES = ["autoscaling", "s3", "secretsmanager", "sqs"]


def call(path: str, arguments: list[str]) -> int:
    """Returns the exit status of the CLI."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
        connection.connect(path)
        socket.send_fds(connection, [marshal.dumps((arguments, dict(os.environ), os.getcwd()))], STREAMS)
        return connection.recv(1)[0]


def serve(path: str) -> None:
    """Answers calls until standard input ends."""
    # The client must not pay for these imports.
    import functools  # noqa: PLC0415
    import gc  # noqa: PLC0415
    import select  # noqa: PLC0415
    import threading  # noqa: PLC0415
    from unittest import mock  # noqa: PLC0415

    from awscli import clidriver  # noqa: PLC0415
    from botocore.loaders import JSONFileLoader  # noqa: PLC0415

    def answer(connection: socket.socket) -> None:
        request, descriptors, _, _ = socket.recv_fds(connection, REQUEST_BYTE_LIMIT, len(STREAMS))
        arguments, environment, folder = marshal.loads(request)
        for descriptor, stream in zip(descriptors, STREAMS, strict=True):
            os.dup2(descriptor, stream)
        # The CLI has set this when it was imported.
        environment["AWS_DATA_PATH"] = os.environ["AWS_DATA_PATH"]
        os.environ.clear()
        os.environ.update(environment)
        os.chdir(folder)
        sys.argv = ["aws", *arguments]
        # A caller that is killed takes its call with it.
        threading.Thread(target=lambda: connection.recv(1) or os._exit(1), daemon=True).start()
        try:
            status = clidriver.main()
        except SystemExit as usage:
            status = usage.code
        sys.stdout.flush()
        connection.send(bytes([status or 0]))

    gc.disable()
    mock.patch.object(JSONFileLoader, "load_file", staticmethod(functools.cache(JSONFileLoader().load_file))).start()
    session = clidriver.create_clidriver().session
    for service in SERVICES:
        # With a key, the client looks for no credentials.
        session.create_client(service, "us-east-1", aws_access_key_id="unused", aws_secret_access_key="unused")
    children: list[int] = []
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(path)
        listener.listen()
        print("ready", flush=True)
        while 0 not in select.select([listener.fileno(), 0], [], [])[0]:
            with listener.accept()[0] as connection:
                if (child := os.fork()) == 0:
                    try:
                        answer(connection)
                    except Exception:
                        sys.excepthook(*sys.exc_info())
                    os._exit(0)
            children = [pid for pid in [*children, child] if not os.waitpid(pid, os.WNOHANG)[0]]
    os.unlink(path)


if __name__ == "__main__":
    if len(sys.argv) > 2:
        sys.exit(call(sys.argv[1], sys.argv[2:]))
    serve(sys.argv[1])
