"""The scoreboard: accuracy, review and CPU time on real pages (Benchmarks/README.md#the-scoreboard)."""
