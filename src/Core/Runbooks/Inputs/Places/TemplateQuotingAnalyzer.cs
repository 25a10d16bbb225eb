using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Determines how the value of each template in a command must be quoted, or why no quoting is safe.</summary>
internal static class TemplateQuotingAnalyzer
{
    private static readonly Func<string, bool> NeverSafe = _ => false;

    /// <summary>Analyzes the templates of an argument vector and returns them in order.</summary>
    public static List<TemplateOccurrence> AnalyzeArguments(IReadOnlyList<string> argv, Func<string, bool>? isSafeInput = null)
    {
        var places = new List<TemplateOccurrence>();
        var words = argv.Select((text, i) => new ShellWord(TemplateMarkerEncoder.ReplaceWithMarkers(text, i, places))).ToList();
        if (TryPrepareTemplates(places, isSafeInput))
            new CodeInjectionAnalyzer(places).AnalyzeCommand(words);
        return places;
    }

    /// <summary>
    /// Analyzes the templates of a script and returns them in order. The script's own shell receives values through variables, so only code
    /// passed to other programs is checked.
    /// </summary>
    public static List<TemplateOccurrence> AnalyzeScript(string script, Func<string, bool>? isSafeInput = null)
    {
        var places = new List<TemplateOccurrence>();
        var parsed = ShellScriptParser.Parse(TemplateMarkerEncoder.ReplaceWithMarkers(script, 0, places),
            ShellScriptParser.SupportsBashSyntax(ShebangInterpreter.FromScript(script)?.Program));
        if (!TryPrepareTemplates(places, isSafeInput))
            return places;
        var hasInputInDocument = HereDocumentTemplates.CountTemplates(script, isSafeInput) > 0;
        var analyzer = new CodeInjectionAnalyzer(places, new InputTaintTracker(parsed, places) { HasInputInDocument = hasInputInDocument });
        foreach (var command in parsed.Commands)
            analyzer.AnalyzeCommand(command);
        return places;
    }

    private static bool TryPrepareTemplates(List<TemplateOccurrence> places, Func<string, bool>? isSafeInput)
    {
        places.ForEach(p => p.IsInjectionSafe = (isSafeInput ?? NeverSafe)(p.Name));
        if (places.Count <= TemplateMarkerEncoder.MaxTemplates)
            return places.Count > 0;
        places.ForEach(p => p.RejectUnlessSafe($"a command can have at most {TemplateMarkerEncoder.MaxTemplates} template placeholders"));
        return false;
    }
}
