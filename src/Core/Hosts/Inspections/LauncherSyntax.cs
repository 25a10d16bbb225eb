using Cavra.Actors.Hosts.Programs;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>The options of a program that runs a script or another program. Each list has option names, separated by spaces.</summary>
/// <param name="Values">The options that take a value. Those for code and scripts need not be listed.</param>
internal sealed record LauncherSyntax(string Values = "")
{
    /// <summary>The options whose value is code to run.</summary>
    public string Code { get; init; } = "";

    /// <summary>The options whose value is a script to run.</summary>
    public string Scripts { get; init; } = "";

    /// <summary>The options whose value, if any, follows in the same word.</summary>
    public string Attached { get; init; } = "";

    /// <summary>The options with which relative paths start in another directory.</summary>
    public string Directories { get; init; } = "";

    /// <summary>The options with which the program runs nothing.</summary>
    public string Queries { get; init; } = "";

    /// <summary>How many operands precede the command, such as a duration or a lock file.</summary>
    public int LeadingOperands { get; init; }

    /// <summary>Whether options can follow the operands.</summary>
    public bool HasLateOptions { get; init; }

    public LauncherArguments Parse(ImmutableArray<HostWord> words)
    {
        var options = new List<(string Name, HostWord? Value)>();
        var operands = new List<HostWord>();
        var index = 0;
        while (index < words.Length && words[index].Literal != "--")
        {
            var word = words[index];
            var isOption = word.Start is ['-', _, ..] || word.Literal is ['+', _, ..];
            if (!isOption && !HasLateOptions && operands.Count == LeadingOperands)
                return CreateArguments(options, [.. operands, .. words[index..]]);
            index++;
            if (!isOption)
                operands.Add(word);
            else if (ReadOption(word, options) is { } pending)
                options.Add((pending, words.ElementAtOrDefault(index++)));
        }

        return CreateArguments(options, [.. operands, .. words.Skip(index + 1)]);
    }

    private static bool Lists(string names, string name) => names.Split(' ').Contains(name);

    /// <summary>Returns the part of a word from an offset in its known start.</summary>
    private static HostWord Slice(HostWord word, int offset) => word.Literal is { } text ? HostWord.FromText(text[offset..]) : HostWord.Unknown;

    private bool TakesValue(string name) => Lists(Values, name) || Lists(Code, name) || Lists(Scripts, name);

    /// <summary>Adds the options of one word. Returns the one whose value is the next word, if any.</summary>
    private string? ReadOption(HostWord word, List<(string Name, HostWord? Value)> options)
    {
        var text = word.Start;
        if (text.StartsWith("--", StringComparison.Ordinal))
        {
            var name = text.Split('=')[0];
            if (name == text && TakesValue(name))
                return name;
            options.Add((name, name == text ? null : Slice(word, name.Length + 1)));
            return null;
        }

        for (var index = 1; index < text.Length && !Lists(Attached, $"-{text[index]}"); index++)
        {
            var name = $"-{text[index]}";
            if (!TakesValue(name))
            {
                options.Add((name, null));
                continue;
            }

            if (index + 1 == word.Literal?.Length)
                return name;
            options.Add((name, Slice(word, index + 1)));
            break;
        }

        return null;
    }

    private LauncherArguments CreateArguments(List<(string Name, HostWord? Value)> options, ImmutableArray<HostWord> operands)
    {
        return new([.. options.Select(option => option.Name)], [.. operands.Skip(LeadingOperands)], ListValues(Code), ListValues(Scripts))
        {
            ChangesDirectory = options.Exists(option => Lists(Directories, option.Name)),
            IsQuery = options.Exists(option => Lists(Queries, option.Name)),
        };

        ImmutableArray<HostWord> ListValues(string names) =>
            [.. options.Where(option => Lists(names, option.Name)).Select(option => option.Value).OfType<HostWord>()];
    }
}

/// <param name="Operands">The operands after the leading ones.</param>
internal sealed record LauncherArguments(
    ImmutableArray<string> Options, ImmutableArray<HostWord> Operands, ImmutableArray<HostWord> Code, ImmutableArray<HostWord> Scripts)
{
    public bool ChangesDirectory { get; init; }

    public bool IsQuery { get; init; }
}
