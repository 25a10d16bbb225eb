using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>
/// Tracks which script variables may contain an input value: those assigned from a template, from another such variable, or from a command
/// that received one. Values that the script writes to a file and reads back are not tracked.
/// </summary>
internal sealed class InputTaintTracker
{
    private const string PositionalKey = "@";

    private readonly IReadOnlyList<TemplateOccurrence> _places;
    private readonly Dictionary<string, List<string>> _dependents = new(StringComparer.Ordinal);
    private readonly HashSet<string> _tainted = new(StringComparer.Ordinal);

    /// <summary>Analyzes the variable assignments of a script.</summary>
    /// <param name="places">The templates, indexed by their marker.</param>
    /// <param name="parent">The tracker of the enclosing script, whose variables this script may inherit.</param>
    public InputTaintTracker(ParsedScript script, IReadOnlyList<TemplateOccurrence> places, InputTaintTracker? parent = null)
    {
        _places = places;
        HasInputInDocument = parent?.HasInputInDocument ?? false;
        _tainted.UnionWith(parent?._tainted ?? []);
        foreach (var (name, value) in script.AssignedValues)
            TrackAssignment(name, value);
        foreach (var command in script.Commands.Where(c => c.Words.Count > 0))
            TrackCommandAssignments(script, command);
        if (places.Any(p => !p.IsInjectionSafe))
            _tainted.Add(ScriptCommand.AnyDependency);
        PropagateTaint();
    }

    /// <summary>
    /// Whether a here-document contains an input value. The document follows the commands that read it, so the parser does not track where
    /// its text goes, and any pipe or computed word may contain it.
    /// </summary>
    public bool HasInputInDocument { get; init; }

    /// <summary>Rejects every template in the script if the computed word may contain an input value.</summary>
    public void RejectIfTainted(ShellWord word, string problem)
    {
        if (ContainsUnsafeTemplate(word) || GetReferencedVariables(word).Any(_tainted.Contains) || (HasInputInDocument && word.Dynamic))
            RejectAllTemplates(problem);
    }

    public void RejectAllTemplates(string problem)
    {
        foreach (var place in _places)
            place.RejectUnlessSafe(problem);
    }

    private void TrackCommandAssignments(ParsedScript script, ScriptCommand command)
    {
        var program = command.Words[0].Text;
        if (program is "read" or "mapfile" or "readarray")
        {
            // Lines read from standard input may contain any value that was passed to the script.
            foreach (var word in command.Words.Skip(1).Append(new ShellWord("REPLY")))
                TrackAssignment(word.Text, new ShellWord("", Dynamic: true, Dependencies: ScriptCommand.AnyDependency));
        }
        else if (program is "export" or "declare" or "typeset" or "local" or "readonly")
        {
            foreach (var word in command.Words.Skip(1).Where(w => w.Text.Contains('=', StringComparison.Ordinal)))
                TrackAssignment(word.Text.Split('=')[0], word);
        }
        else if (program == "set" || script.Functions.Contains(program))
        {
            foreach (var word in command.Words.Skip(1))
                TrackAssignment(PositionalKey, word);
        }
    }

    private void TrackAssignment(string name, ShellWord value)
    {
        if (ContainsUnsafeTemplate(value))
            _tainted.Add(name);
        foreach (var source in GetReferencedVariables(value))
        {
            if (!_dependents.TryGetValue(source, out var dependents))
                _dependents[source] = dependents = [];
            dependents.Add(name);
        }
    }

    private bool ContainsUnsafeTemplate(ShellWord word) =>
        TemplateMarkerEncoder.GetMarkers(word).Any(m => !_places[TemplateMarkerEncoder.GetTemplateIndex(m)].IsInjectionSafe);

    private void PropagateTaint()
    {
        var pending = new Queue<string>(_tainted);
        while (pending.TryDequeue(out var name))
        {
            foreach (var dependent in _dependents.GetValueOrDefault(name) ?? [])
            {
                if (_tainted.Add(dependent))
                    pending.Enqueue(dependent);
            }
        }
    }

    private static IEnumerable<string> GetReferencedVariables(ShellWord word) =>
        (word.Dependencies ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(n => char.IsAsciiDigit(n[0]) || n == "*" ? PositionalKey : n);
}
