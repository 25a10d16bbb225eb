namespace Cavra.Actors.Cli.Wrap.Sql.Connections;

/// <param name="Name">The long name without dashes. An unknown letter keeps its dash, as in <c>-y</c>.</param>
internal sealed record ClientOption(string Name, string? Value)
{
    /// <summary>The name for a message. The value can be a password.</summary>
    internal string Title => Name.StartsWith('-') ? Name : "--" + Name;

    public override string ToString() => Title;
}

internal sealed record ClientArguments(List<ClientOption> Options, List<string> Operands)
{
    internal bool Has(params string[] names) => Options.Exists(option => names.Contains(option.Name));

    /// <summary>Returns the option's last value, or null.</summary>
    internal string? Find(string name) => Options.FindLast(option => option.Name == name)?.Value;
}

/// <summary>Splits the arguments of a database client as <c>getopt_long</c> does. It keeps unknown options, for its caller to refuse.</summary>
internal sealed class ClientSyntax
{
    private readonly List<Definition> _definitions;

    /// <param name="table">
    /// Words such as <c>q,quiet</c>, <c>csv</c> and <c>h,host=</c>. A final <c>=</c> marks a value, and <c>?</c> one that can only be attached.
    /// </param>
    internal ClientSyntax(string table) =>
        _definitions = [.. table.Split([' ', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries).Select(ReadDefinition)];

    internal bool IsKnown(string name) => _definitions.Exists(definition => definition.Name == name);

    /// <exception cref="CliFailureException">An option lacks its value.</exception>
    internal ClientArguments Parse(IEnumerable<string> words)
    {
        var arguments = new ClientArguments([], []);
        var rest = new Queue<string>(words);
        while (rest.TryDequeue(out var word) && word != "--")
        {
            if (word.StartsWith("--", StringComparison.Ordinal))
                arguments.Options.Add(ReadLongOption(word[2..], rest));
            else if (word is ['-', _, ..])
                arguments.Options.AddRange(ReadLetters(word, rest));
            else
                arguments.Operands.Add(word);
        }

        arguments.Operands.AddRange(rest);
        return arguments;
    }

    private static Definition ReadDefinition(string word)
    {
        var letter = word is [var first, ',', ..] ? first : default;
        return new(letter, word.Split(',')[^1].TrimEnd('=', '?'), NeedsValue: word.EndsWith('='), AllowsValue: word[^1] is '=' or '?');
    }

    private static string TakeValue(Definition definition, Queue<string> rest) =>
        rest.TryDequeue(out var value) ? value : throw new CliFailureException($"--{definition.Name} needs a value, so nothing was sent.");

    private ClientOption ReadLongOption(string text, Queue<string> rest)
    {
        var parts = text.Split('=', 2);
        var name = parts[0].Replace('_', '-');
        var value = parts.ElementAtOrDefault(1);
        if (FindByName(name) is not { } definition)
            return new(name, value);
        return new(definition.Name, value is null && definition.NeedsValue ? TakeValue(definition, rest) : value);
    }

    /// <summary>A name can be shortened while it is unique, as <c>--user</c> is for psql's <c>--username</c>.</summary>
    private Definition? FindByName(string name)
    {
        var candidates = _definitions.FindAll(definition => definition.Name.StartsWith(name, StringComparison.Ordinal));
        return candidates is [var only] ? only : candidates.Find(definition => definition.Name == name);
    }

    private List<ClientOption> ReadLetters(string word, Queue<string> rest)
    {
        var options = new List<ClientOption>();
        for (var position = 1; position < word.Length; position++)
        {
            var letter = word[position];
            var attached = word[(position + 1)..];
            if (_definitions.Find(candidate => candidate.Letter == letter) is not { } definition)
                return [.. options, new($"-{letter}", null)];
            if (definition.AllowsValue && attached.Length > 0)
                return [.. options, new(definition.Name, attached)];
            options.Add(new(definition.Name, definition.NeedsValue ? TakeValue(definition, rest) : null));
        }

        return options;
    }

    private sealed record Definition(char Letter, string Name, bool NeedsValue, bool AllowsValue);
}
