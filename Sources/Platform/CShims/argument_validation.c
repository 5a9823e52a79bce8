// Replaces ArgumentParser's validation of command declarations in debug builds of `node`.
//
// A debug build of ArgumentParser validates a command and all its option groups whenever it lists their arguments. That
// takes half of the CPU time of a short command, and the tests run thousands. Package.swift has the linker redirect
// those calls to this function. The test bundle keeps the original, and HelpTests runs it on every command.

void skip_argument_validation(void) __asm__(
    "__wrap_$s14ArgumentParser17ParsableArgumentsPAAE9_validate6parentyAA8InputKeyVSg_tKFZ");

void skip_argument_validation(void) {}
