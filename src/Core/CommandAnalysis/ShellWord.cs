namespace Cavra.Actors.CommandAnalysis;

/// <summary>One word of a command after quoting is taken off.</summary>
/// <param name="Text">The literal text; for a dynamic word only the literal pieces of it.</param>
/// <param name="Dynamic">Whether part of it is known only when it runs (variable, substitution, pattern).</param>
/// <param name="Splits">Whether it may become several words or none (an unquoted expansion).</param>
/// <param name="Uses">What the computed part is made of, where that was asked for: names of variables and texts of substitutions, by blanks.</param>
internal readonly record struct ShellWord(string Text, bool Dynamic = false, bool Splits = false, string? Uses = null)
{
    /// <summary>For a word that is exactly <c>$name</c> or <c>"$name"</c>: the name.</summary>
    public string? Variable { get; init; }

    /// <summary>Several words as the one text that programs such as ssh and watch make of them.</summary>
    public static ShellWord Join(IEnumerable<ShellWord> words)
    {
        var all = words.ToList();
        return new ShellWord(string.Join(' ', all.Select(w => w.Text)), all.Exists(w => w.Dynamic), Uses: UsesOf(all));
    }

    /// <summary>What all the words are made of.</summary>
    public static string? UsesOf(IEnumerable<ShellWord> words)
    {
        var uses = string.Join(' ', words.Select(w => w.Uses).Where(u => u is not null));
        return uses.Length == 0 ? null : uses;
    }
}

/// <summary>A simple command found in a script.</summary>
/// <param name="Assignments">Names assigned in front of it.</param>
/// <param name="Words">Program and arguments; may be empty for a bare assignment.</param>
/// <param name="Writes">Files that it is redirected to.</param>
/// <param name="Input">The words that its standard input is made of, as far as the script says: a here-string, or the command before a pipe.</param>
internal sealed record ScriptCommand(IReadOnlyList<string> Assignments, IReadOnlyList<ShellWord> Words, IReadOnlyList<ShellWord> Writes,
    ShellWord? Input = null)
{
    /// <summary>The here-document that it reads, or null.</summary>
    public HereDocument? Document { get; init; }

    /// <summary>The functions that it can call.</summary>
    public FunctionScope Scope { get; init; } = new([], null);

    /// <summary>In <see cref="ShellWord.Uses"/>: it may be made of anything in the script.</summary>
    public const string Anything = "?";
}

/// <summary>A here-document. Its text follows the command's line, so it is filled in when the command has been read already.</summary>
internal sealed class HereDocument
{
    /// <summary>What its text is computed from, as in <see cref="ShellWord.Uses"/>; null for constant text.</summary>
    public string? Uses { get; set; }
}

/// <summary>Where in a script a template stands.</summary>
internal enum ScriptContext
{
    /// <summary>Anywhere but the next four: comments, here-documents, backquotes, parameter expansions.</summary>
    Other,

    /// <summary>Outside quotes, where a word may stand.</summary>
    Plain,

    /// <summary>Inside double quotes.</summary>
    DoubleQuoted,

    /// <summary>Inside single quotes.</summary>
    SingleQuoted,

    /// <summary>In <c>$((...))</c> or bash's <c>((...))</c>, where the shell computes.</summary>
    Arithmetic,
}

/// <summary>A script taken apart.</summary>
/// <param name="Commands">Every simple command, nested ones included.</param>
/// <param name="Functions">Functions that the script defines itself.</param>
/// <param name="Error">Why it could not be taken apart completely, or null. Its readers must then fail closed.</param>
internal sealed record ParsedScript(IReadOnlyList<ScriptCommand> Commands, IReadOnlySet<string> Functions, string? Error)
{
    /// <summary>What variables are set to, loops included.</summary>
    public IReadOnlyList<(string Name, ShellWord Value)> Assigned { get; init; } = [];
}
