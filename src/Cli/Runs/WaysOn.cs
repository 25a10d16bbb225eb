using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Formats the commands that a user can run to continue a paused session: one line for each action that the API accepts, with its effect.
/// </summary>
internal static class WaysOn
{
    /// <summary>Returns the lines to print, or none if the session is not paused.</summary>
    internal static IEnumerable<string> Of(JsonElement session)
    {
        if (session.Text("state") != "paused") return [];
        var id = session.Text("session_id");
        if (RunAnswer.OpenQuestion(session) is { } step)
            return [$"to continue: {RunAnswer.FormatCommand(session, step)}   # to see the question: {ThisCommand.Name} run show {id}"];
        var choices = session.Items("directives").Select(d =>
            $"  {ThisCommand.Name} run directive {id} {d.Text("directive"),-8} --reason TEXT   # {d.Text("effect")}").ToList();
        // Servers on earlier releases do not report which actions they accept.
        return choices.Count == 0 ? [$"to see how to continue: {ThisCommand.Name} run directive --help"] : ["to continue, run one of:", .. choices];
    }
}
