// This target has no interface: its constructor prepares the test process before `main`.
