using System.CommandLine;
using Cavra.Actors.Cli.Databases;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run</c>, which starts, watches and manages runs.</summary>
internal static class RunCommands
{
    internal static Command Create(CliContext context) => new("run", "Start, watch and manage runs")
    {
        RunStartCommand.Create(context),
        RunPreviewCommand.Create(context),
        RunListCommand.Create(context),
        RunShowCommand.Create(context),
        RunPageCommands.CreateStepsCommand(context),
        RunPageCommands.CreateHostsCommand(context),
        RunWatchCommand.Create(context),
        RunLogsCommand.Create(context),
        RunOutputCommand.Create(context),
        RunResultCommand.Create(context),
        RunMatchesCommand.Create(context),
        RunFilesCommand.Create(context),
        RunWhyCommand.Create(context),
        RunCompareCommand.Create(context),
        RunCommentCommand.Create(context),
        RunAnswerCommand.Create(context),
        RunControlCommands.CreatePauseCommand(context),
        RunResumeCommands.CreateResumeCommand(context),
        RunResumeCommands.CreateRetryCommand(context),
        RunResumeCommands.CreateSkipCommand(context),
        RunStartCommand.CreateRerunCommand(context),
        RunControlCommands.CreateCancelCommand(context),
        RunControlCommands.CreateTakeoverCommand(context),
        RunControlCommands.CreateDirectiveCommand(context),
        RunControlCommands.CreateRollbackCommand(context),
        RunUndoCommand.Create(context),
    };

    internal static RunIdArgument CreateIdArgument() => new("ID") { Description = "Run ID or ticket ID. A ticket ID selects the ticket's active or latest run." };

    internal static Option<bool> CreateVerboseOption(string description) => new("--verbose", "-v") { Description = description };
}
