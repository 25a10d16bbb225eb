using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>What a person may type while a run is paused: a line for each choice that the API accepts, with what it does.</summary>
internal static class WaysOn
{
    /// <summary>Empty while the run is not paused.</summary>
    internal static IEnumerable<string> Of(JsonElement session)
    {
        if (session.Text("state") != "paused") return [];
        var id = session.Text("session_id");
        if (RunAnswer.OpenQuestion(session) is { } step)
            return [$"to continue: {RunAnswer.FormatCommand(session, step)}   # to see the question: {ThisCommand.Name} run show {id}"];
        var choices = session.Items("directives").Select(d =>
            $"  {ThisCommand.Name} run directive {id} {d.Text("directive"),-8} --reason TEXT   # {d.Text("effect")}").ToList();
        // A host of an earlier release does not say what it accepts.
        return choices.Count == 0 ? [$"to see how to continue: {ThisCommand.Name} run directive --help"] : ["to continue, run one of:", .. choices];
    }
}
