using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Finds for every template of a command how a value has to be written there, or why none can be.</summary>
internal static class InputPlaces
{
    private static readonly Func<string, bool> None = _ => false;

    /// <summary>The templates of an argument vector, in order.</summary>
    public static List<TemplatePlace> OfArguments(IReadOnlyList<string> argv, Func<string, bool>? isHarmless = null)
    {
        var places = new List<TemplatePlace>();
        var words = argv.Select((text, i) => new ShellWord(InputMarks.Mark(text, i, places))).ToList();
        if (Prepare(places, isHarmless))
            new CodeWalk(places).Command(words);
        return places;
    }

    /// <summary>
    /// The templates of a script, in order. Its own shell gets values by variables; what the script hands to other programs is looked at here.
    /// </summary>
    public static List<TemplatePlace> OfScript(string script, Func<string, bool>? isHarmless = null)
    {
        var places = new List<TemplatePlace>();
        var parsed = ShellScript.Parse(InputMarks.Mark(script, 0, places), ShellScript.IsBash(ScriptInterpreter.Of(script)?.Program));
        if (!Prepare(places, isHarmless))
            return places;
        var walk = new CodeWalk(places, new InputFlow(parsed, places));
        foreach (var command in parsed.Commands)
            walk.Command(command);
        return places;
    }

    private static bool Prepare(List<TemplatePlace> places, Func<string, bool>? isHarmless)
    {
        places.ForEach(p => p.IsHarmless = (isHarmless ?? None)(p.Name));
        if (places.Count <= InputMarks.Most)
            return places.Count > 0;
        places.ForEach(p => p.Refuse($"a command can have at most {InputMarks.Most} template placeholders"));
        return false;
    }
}
