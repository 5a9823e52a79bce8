"""Which key a node takes when `--key` and its keyring differ."""

from __future__ import annotations

import subprocess

from api_nodes import APITest, Node, command, free_port, scratch, until


class Keys(APITest):
    def test_doctor_fails_a_named_node_that_it_has_no_key_for(self) -> None:
        folder = scratch(self.addCleanup)
        seed = Node(folder / "seed", self.addCleanup)
        ran = command("doctor", seed.peer, "--data-dir", "keyless", cwd=folder)
        self.assertRegex(ran.stdout, f"fail +seed +{seed.peer} cannot be tested without a cluster key")
        self.assertEqual(ran.returncode, 1)

    def test_an_older_key_file_replaces_a_wrong_key_only_until_the_node_has_joined(self) -> None:
        folder = scratch(self.addCleanup)
        seed = Node(folder / "seed", self.addCleanup)
        self.assertEqual(command("keygen", "wrong.key", cwd=folder).returncode, 0)
        peer = f"127.0.0.1:{free_port()}"

        def second(*arguments: str) -> subprocess.CompletedProcess[str]:
            return command(*arguments, "--data-dir", "second", cwd=folder)

        def join(key: str, *flags: str) -> subprocess.CompletedProcess[str]:
            return second("join", seed.peer, "--listen", peer, "--name", "b", "--workers", "1", "--key", key, *flags)

        self.addCleanup(second, "drain", "--restart", "--deadline", "10s")
        # Neither mistake waits for the timeout.
        own = command("join", seed.peer, "--data-dir", seed.data, "--timeout", "1h", cwd=folder)
        self.assertEqual((own.returncode, "own address" in own.stderr), (2, True), own.stderr)
        wrong = join("wrong.key", "--detach", "--timeout", "1h")
        self.assertEqual((wrong.returncode, "wrong cluster key" in wrong.stderr), (2, True), wrong.stderr)
        second("stop")
        until("the node has exited", lambda: not (folder / "second/node.sock").exists())
        joined = join(str(seed.data / "cluster.key"), "--detach")
        self.assertEqual(joined.returncode, 0, joined.stderr)

        until("the seed is remembered", (folder / "second/members").exists)
        self.assertEqual(second("drain", "--restart").returncode, 0)
        until("the node has exited", lambda: not (folder / "second/node.sock").exists())
        again = join("wrong.key", "--detach")
        self.assertEqual(again.returncode, 0, again.stderr)
        self.assertIn("wrong.key is ignored", again.stderr)
