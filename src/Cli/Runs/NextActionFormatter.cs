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
        var choices = session.GetItems("directives").Select(d =>
            $"  {CliExecutable.Name} run directive {id} {d.GetText("directive"),-8} --reason TEXT   # {d.GetText("effect")}").ToList();
        // Servers on earlier releases do not report which actions they accept.
        return choices.Count == 0 ? [$"to see how to continue: {CliExecutable.Name} run directive --help"] : ["to continue, run one of:", .. choices];
    }
}
