using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Determines how the value of each template in a command must be quoted, or why no quoting is safe.</summary>
internal static class InputPlaces
{
    private static readonly Func<string, bool> None = _ => false;

    /// <summary>Analyzes the templates of an argument vector and returns them in order.</summary>
    public static List<TemplatePlace> OfArguments(IReadOnlyList<string> argv, Func<string, bool>? isHarmless = null)
    {
        var places = new List<TemplatePlace>();
        var words = argv.Select((text, i) => new ShellWord(InputMarks.Mark(text, i, places))).ToList();
        if (Prepare(places, isHarmless))
            new CodeWalk(places).Command(words);
        return places;
    }

    /// <summary>
    /// Analyzes the templates of a script and returns them in order. The script's own shell receives values through variables, so only code
    /// passed to other programs is checked.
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
