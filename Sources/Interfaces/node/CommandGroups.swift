// Every command, grouped and ordered as `--help` and docs/reference/commands.md list them.

import ArgumentParser

extension RootCommand {
    /// Add a new command to one of these groups, then run `make reference`.
    static let groups: [CommandGroup] = [
        CommandGroup(
            name: "Main",
            subcommands: [
                RunCommand.self, JoinCommand.self, StatusCommand.self, DrainCommand.self, AccelerateCommand.self,
            ]),
        CommandGroup(
            name: "Job",
            subcommands: [
                PlanCommand.self, SubmitCommand.self, WaitCommand.self, JobsCommand.self, RetryCommand.self,
                CancelCommand.self, RelabelCommand.self, BatchesCommand.self, BatchCommand.self, WatchCommand.self,
            ]),
        CommandGroup(
            name: "Result",
            subcommands: [
                ExportCommand.self, ShowCommand.self, SearchCommand.self, CorrectCommand.self, RedoCommand.self,
                VerifyCommand.self,
            ]),
        CommandGroup(
            name: "Cluster",
            subcommands: [
                StartCommand.self, StopCommand.self, PauseCommand.self, ResumeCommand.self, DoctorCommand.self,
                BackupCommand.self, RestoreCommand.self,
            ]),
        CommandGroup(
            name: "Setup",
            subcommands: [
                KeygenCommand.self, KeysCommand.self, HTTPTokenCommand.self, ModelsCommand.self, AdaptCommand.self,
                ReadersCommand.self,
            ]),
    ]
}
