# The checks of scripts/check-c.py. Silence a false finding with `// NOLINT(CHECK): reason`.
Checks:
  - bugprone-*
  - clang-analyzer-*
  - clang-diagnostic-*
  - misc-redundant-expression
  - misc-unused-*
  - modernize-use-nullptr
  - modernize-use-override
  - performance-*
  - readability-misleading-indentation
  # Geometry takes coordinates in a row, and mixes integers with floating-point numbers.
  - -bugprone-easily-swappable-parameters
  - -bugprone-narrowing-conversions
  # It asks for the functions of C11 Annex K, which glibc lacks.
  - -clang-analyzer-security.insecureAPI.DeprecatedOrUnsafeBufferHandling
  # Swift imports enumerations as 32-bit integers.
  - -performance-enum-size
WarningsAsErrors: "*"
# Each header is checked as a file of its own, unless it is exempt.
HeaderFilterRegex: ""
CheckOptions:
  bugprone-reserved-identifier.AllowedIdentifiers: _GNU_SOURCE
