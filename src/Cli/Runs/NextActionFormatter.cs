using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Formats the commands that a user can run to continue a paused session: one line for each action that the API accepts, with its effect.
/// </summary>
internal static class NextActionFormatter
{
    /// <summary>Returns the lines to print, or none if the session is not paused.</summary>
    internal static IEnumerable<string> FormatNextActions(JsonElement session)
    {
        if (session.GetText("state") != "paused") return [];
        var id = session.GetText("session_id");
        if (RunAnswerCommand.FindStepAwaitingAnswer(session) is { } step)
            return [$"to continue: {RunAnswerCommand.FormatAnswerCommand(session, step)}   # to see the question: {CliExecutable.Name} run show {id}"];
        var choices = session.GetItems("directives").Select(d => (Command: FormatCommand(session, d.GetText("directive")), Effect: d.GetText("effect")))
            .Concat(session.GetItems("directives").Where(d => d.GetText("conflict_id").Length > 0).Select(d => (
                Command: $"rollback {id} --restore-anyway {d.GetText("conflict_id")}",
                Effect: $"overwrite the changes shown by '{CliExecutable.Name} run logs {id} --step {d.GetText("conflict_step")}'")))
            .Select(choice => $"  {CliExecutable.Name} run {choice.Command} -r REASON  # {choice.Effect}").ToList();
        // Servers on earlier releases do not report which actions they accept.
        return choices.Count == 0 ? [$"to see how to continue: {CliExecutable.Name} run directive --help"] : ["to continue, run one of:", .. choices];
    }

    private static string FormatCommand(JsonElement session, string directive) => directive switch
    {
        "resume" when RunResumeCommands.WouldResumeSkip(session) => $"skip   {session.GetText("session_id")}",
        "resume" or "retry" or "cancel" => $"{directive,-6} {session.GetText("session_id")}",
        // `run rollback` is a different request from the rollback directive, which also ends the run.
        _ => $"directive {session.GetText("session_id")} {directive}",
    };
}
