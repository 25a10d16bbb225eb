namespace Cavra.Actors.Runbooks.Databases.Dumps;

/// <summary>Reads the arguments of a dump as <c>getopt_long</c> does, but without abbreviations. It stops at the first unknown option.</summary>
/// <param name="table">See <see cref="DumpRules.OptionTable"/>.</param>
internal sealed class DumpArgumentReader(string program, string table, Queue<string> rest)
{
    private readonly string[] _definitions = table.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    private readonly List<DumpOption> _options = [];

    /// <summary>It never quotes a value, which could be a password.</summary>
    public string? Problem { get; private set; }

    public DumpCommand Read()
    {
        List<string> operands = [];
        while (Problem is null && rest.TryDequeue(out var word))
        {
            if (word.StartsWith("--", StringComparison.Ordinal))
                ReadLongOption(word[2..].Split('=', 2));
            else if (word is ['-', _, ..])
                ReadLetters(word[1..]);
            else
                operands.Add(word);
        }

        return new(program, [.. _options], [.. operands]);
    }

    private static string GetName(string definition) => definition.Split(',')[^1].TrimEnd('=', '?');

    private void ReadLongOption(string[] parts)
    {
        var name = parts[0].Replace('_', '-');
        if (Array.Find(_definitions, definition => GetName(definition) == name) is { } found)
            Add(found, parts.ElementAtOrDefault(1));
        else
            Refuse($"--{name}");
    }

    private void ReadLetters(string letters)
    {
        foreach (var (index, letter) in letters.Index())
        {
            if (Array.Find(_definitions, definition => definition[0] == letter && definition[1] == ',') is not { } found)
            {
                Refuse($"-{letter}");
                return;
            }

            var needsValue = found.EndsWith('=');
            Add(found, needsValue && index + 1 < letters.Length ? letters[(index + 1)..] : null);
            if (needsValue)
                return;
        }
    }

    private void Add(string definition, string? value)
    {
        var name = GetName(definition);
        if (value is null && definition.EndsWith('=') && !rest.TryDequeue(out value))
            Problem = $"--{name} needs a value.";
        if (value is not null && definition[^1] is not ('=' or '?'))
            Problem = $"--{name} takes no value.";
        _options.Add(new(name, value));
    }

    private void Refuse(string option) => Problem = $"{program} cannot have the option {option} here. "
        + "The inventory supplies the connection and the login, and other options can only select or format what is read.";
}
