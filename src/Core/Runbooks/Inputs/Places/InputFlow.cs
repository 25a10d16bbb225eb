using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>
/// Which variables of a script may hold an input's value: set from a template, from such a variable, or from a command that was given one. What a
/// script keeps in files and reads back is not followed.
/// </summary>
internal sealed class InputFlow
{
    private const string Positional = "@";

    private readonly IReadOnlyList<TemplatePlace> _places;
    private readonly Dictionary<string, List<string>> _usedBy = new(StringComparer.Ordinal);
    private readonly HashSet<string> _holding = new(StringComparer.Ordinal);

    /// <param name="script">The script.</param>
    /// <param name="places">The templates, by the index of their mark.</param>
    /// <param name="around">That of the script that runs this one, whose variables it may have.</param>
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

    /// <summary>Refuses every template of the script when a computed word may hold one's value.</summary>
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
            // Lines that come in may hold anything that the script was given.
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
