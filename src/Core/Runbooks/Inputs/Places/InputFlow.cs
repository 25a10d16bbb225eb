using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>
/// Tracks which script variables may contain an input value: those assigned from a template, from another such variable, or from a command
/// that received one. Values that the script writes to a file and reads back are not tracked.
/// </summary>
internal sealed class InputFlow
{
    private const string Positional = "@";

    private readonly IReadOnlyList<TemplatePlace> _places;
    private readonly Dictionary<string, List<string>> _usedBy = new(StringComparer.Ordinal);
    private readonly HashSet<string> _holding = new(StringComparer.Ordinal);

    /// <summary>Analyzes the variable assignments of a script.</summary>
    /// <param name="places">The templates, indexed by their marker.</param>
    /// <param name="around">The tracker of the enclosing script, whose variables this script may inherit.</param>
    public InputFlow(ParsedScript script, IReadOnlyList<TemplatePlace> places, InputFlow? around = null)
    {
        _places = places;
        _holding.UnionWith(around?._holding ?? []);
        foreach (var (name, value) in script.Assigned)
            Assign(name, value);
        foreach (var command in script.Commands.Where(c => c.Words.Count > 0))
            Assign(script, command);
        if (places.Any(p => !p.IsHarmless))
            _holding.Add(ScriptCommand.Anything);
        Spread();
    }

    /// <summary>Rejects every template in the script if the computed word may contain an input value.</summary>
    public void Refuse(ShellWord word, string problem)
    {
        if (Holds(word) || Names(word).Any(_holding.Contains))
            RefuseAll(problem);
    }

    public void RefuseAll(string problem)
    {
        foreach (var place in _places)
            place.Refuse(problem);
    }

    private void Assign(ParsedScript script, ScriptCommand command)
    {
        var program = command.Words[0].Text;
        if (program is "read" or "mapfile" or "readarray")
        {
            // Lines read from standard input may contain any value that was passed to the script.
            foreach (var word in command.Words.Skip(1).Append(new ShellWord("REPLY")))
                Assign(word.Text, new ShellWord("", Dynamic: true, Uses: ScriptCommand.Anything));
        }
        else if (program is "export" or "declare" or "typeset" or "local" or "readonly")
        {
            foreach (var word in command.Words.Skip(1).Where(w => w.Text.Contains('=', StringComparison.Ordinal)))
                Assign(word.Text.Split('=')[0], word);
        }
        else if (program == "set" || script.Functions.Contains(program))
        {
            foreach (var word in command.Words.Skip(1))
                Assign(Positional, word);
        }
    }

    private void Assign(string name, ShellWord value)
    {
        if (Holds(value))
            _holding.Add(name);
        foreach (var used in Names(value))
        {
            if (!_usedBy.TryGetValue(used, out var users))
                _usedBy[used] = users = [];
            users.Add(name);
        }
    }

    private bool Holds(ShellWord word) => InputMarks.Of(word).Any(m => !_places[InputMarks.IndexOf(m)].IsHarmless);

    private void Spread()
    {
        var open = new Queue<string>(_holding);
        while (open.TryDequeue(out var name))
        {
            foreach (var user in _usedBy.GetValueOrDefault(name) ?? [])
            {
                if (_holding.Add(user))
                    open.Enqueue(user);
            }
        }
    }

    private static IEnumerable<string> Names(ShellWord word) =>
        (word.Uses ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(n => char.IsAsciiDigit(n[0]) || n == "*" ? Positional : n);
}
