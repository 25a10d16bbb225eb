using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Formats the commands that a user can run to continue a paused session: one line for each action that the API accepts, with its effect.
/// </summary>
internal static class NextActionFormatter
{
    /// <summary>Returns the lines to print, or none if the session is not paused.</summary>
    internal static IEnumerable<string> FormatNextActions(SessionView session)
    {
        if (session.State != "paused") return [];
        var id = session.SessionId;
        if (RunAnswerCommand.FindStepAwaitingAnswer(session) is { } step)
            return [$"to continue: {RunAnswerCommand.FormatAnswerCommand(session, step)}   # to see the question: {CliExecutable.Name} run show {id}"];
        var choices = session.Directives.Select(d => (Command: FormatCommand(session, d.Directive), Effect: d.Effect))
            .Concat(session.Directives.Where(d => d.ConflictId.Length > 0).Select(d => (
                Command: $"rollback {id} --restore-anyway {d.ConflictId}",
                Effect: $"overwrite the changes shown by '{CliExecutable.Name} run logs {id} --step {d.ConflictStep}'")))
            .Select(choice => $"  {CliExecutable.Name} run {choice.Command} -r REASON  # {choice.Effect}").ToList();
        if (session.UndoableUntil is not null && session.Directives.All(d => d.Directive != "rollback"))
            choices.Add($"  {CliExecutable.Name} run undo   {id} -r REASON  # end the run, and request the undo of its changes");
        if (session.TakeoverWarning.Length > 0) choices.Add("warning: " + session.TakeoverWarning);
        return choices.Count == 0 ? [] : ["to continue, run one of:", .. choices];
    }

    /// <summary>Returns the command that undoes a finished run, or null if the run left no automatic changes in place.</summary>
    internal static string? FormatUndoHint(SessionView session) => session is { State: not "paused", UndoableUntil: { } expiry }
        ? string.Create(
            CultureInfo.InvariantCulture, $"to undo it before {expiry.UtcDateTime:yyyy-MM-dd}: {CliExecutable.Name} run undo {session.SessionId}")
        : null;

    private static string FormatCommand(SessionView session, string directive) => directive switch
    {
        "resume" when RunResumeCommands.WouldResumeSkip(session) => $"skip   {session.SessionId}",
        "resume" or "retry" or "cancel" => $"{directive,-6} {session.SessionId}",
        // `run rollback` is a different request from the rollback directive, which also ends the run.
        _ => $"directive {session.SessionId} {directive}",
    };
}
