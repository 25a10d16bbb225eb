using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>A call of diff that prints nothing of equal files, and names each file that differs.</summary>
internal sealed class DiffCall
{
    private const string PlainLetters = "abBiNpqrsuwZ";

    /// <summary>Whether it prints only the names of the files that differ.</summary>
    public bool IsBrief { get; private set; }

    public List<ShellWord> Files { get; } = [];

    /// <summary>Its exclusions as tests of <c>find</c>.</summary>
    public List<string> NameTests { get; } = [];

    /// <summary>Returns null for another program, or an option that may print more.</summary>
    public static DiffCall? Parse(AnalyzedCommand command)
    {
        if (command.Program != "diff") return null;
        var call = new DiffCall();
        var words = new Queue<ShellWord>(command.Arguments);
        while (words.TryDequeue(out var word))
        {
            if (word.Text is not ['-', _, ..]) call.Files.Add(word);
            else if (word.Source?.Expansions is [_, ..] || !call.TryReadOption(word.Text, words)) return null;
        }

        return call;
    }

    private bool TryReadOption(string text, Queue<ShellWord> following)
    {
        switch (text.Split('=', 2))
        {
            case ["--exclude", var name]:
                return TryExclude(name);
            case ["--exclude" or "-x"]:
                return following.TryDequeue(out var value) && !value.Dynamic && TryExclude(value.Text);
            case ["--brief"]:
                IsBrief = true;
                return true;
            case ["--recursive" or "--new-file" or "--unified" or "--ignore-all-space" or "--ignore-space-change", ..]:
                return true;
            default:
                IsBrief |= text.Contains('q', StringComparison.Ordinal);
                return text.Skip(1).All(PlainLetters.Contains);
        }
    }

    private bool TryExclude(string name)
    {
        NameTests.AddRange(["!", "(", "-name", name, "-prune", ")"]);
        return !name.AsSpan().ContainsAny('{', '/');
    }
}
