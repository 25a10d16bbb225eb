using Cavra.Actors.CommandAnalysis.Values;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>One word of a command after quote removal.</summary>
/// <param name="Text">The literal text. For a dynamic word, only its literal parts.</param>
/// <param name="Dynamic">Whether part of the word is known only at run time (a variable, substitution or glob pattern).</param>
/// <param name="Splits">Whether the word may expand to several words or none (an unquoted expansion).</param>
/// <param name="Dependencies">The space-separated variable names and substitution texts that the dynamic part depends on, if tracked.</param>
internal readonly record struct ShellWord(string Text, bool Dynamic = false, bool Splits = false, string? Dependencies = null)
{
    /// <summary>Where and how the word is written, if it was read from a script. Not part of the word's identity.</summary>
    public ShellWordSource? Source { get; init; }

    /// <summary>The text with which a dynamic word certainly starts, or null if that is not known. Not part of the word's identity.</summary>
    public string? KnownStart { get; init; }

    /// <summary>Whether the word is dynamic only because of wildcards or braces, so that its text is complete. Not part of its identity.</summary>
    public bool IsPattern { get; init; }

    public bool Equals(ShellWord other) => (Text, Dynamic, Splits, Dependencies) == (other.Text, other.Dynamic, other.Splits, other.Dependencies);

    public override int GetHashCode() => HashCode.Combine(Text, Dynamic, Splits, Dependencies);

    /// <summary>Returns the word as it is after a program such as <c>xargs</c> has put a value in place of a placeholder.</summary>
    /// <param name="valueStart">The text with which the value starts.</param>
    public ShellWord ReplacePlaceholder(string placeholder, string valueStart)
    {
        // The placeholder may begin in the known part of a dynamic word and end in the rest.
        if (Dynamic)
            return this with { KnownStart = KnownStart?.Split(placeholder[0])[0] };
        var index = Text.IndexOf(placeholder, StringComparison.Ordinal);
        return index < 0 ? this : this with { Dynamic = true, KnownStart = Text[..index] + valueStart };
    }

    /// <summary>Joins words into a single command string, as ssh and watch do.</summary>
    public static ShellWord Join(IEnumerable<ShellWord> words)
    {
        var wordList = words.ToList();
        return new ShellWord(
            string.Join(' ', wordList.Select(w => w.Text)), wordList.Exists(w => w.Dynamic), Dependencies: CombineDependencies(wordList));
    }

    /// <summary>Returns the combined dependencies of the words, or null if they have none.</summary>
    public static string? CombineDependencies(IEnumerable<ShellWord> words)
    {
        var dependencies = string.Join(' ', words.Select(w => w.Dependencies).Where(u => u is not null));
        return dependencies.Length == 0 ? null : dependencies;
    }
}

/// <summary>A simple command found in a script.</summary>
/// <param name="Assignments">The names of the variables assigned before the command.</param>
/// <param name="Words">The program and its arguments. Empty for a bare assignment.</param>
/// <param name="Writes">The files that output is redirected to.</param>
/// <param name="Input">The source of standard input, if the script shows it: a here-string or the command before a pipe.</param>
internal sealed record ScriptCommand(IReadOnlyList<string> Assignments, IReadOnlyList<ShellWord> Words, IReadOnlyList<ShellWord> Writes,
    ShellWord? Input = null)
{
    /// <summary>The here-document that the command reads, or null.</summary>
    public HereDocument? Document { get; init; }

    /// <summary>The shell functions that the command can call.</summary>
    public ShellFunctionScope Scope { get; init; } = new([], null);

    /// <summary>The point at which the words are expanded. Null for arithmetic.</summary>
    public ShellSite? Site { get; init; }

    /// <summary>The <see cref="ShellWord.Dependencies"/> value for a word that may depend on anything in the script.</summary>
    public const string AnyDependency = "?";
}

/// <summary>A here-document. Its body follows the command's line, so it is filled in after the command has been parsed.</summary>
internal sealed class HereDocument
{
    /// <summary>The dependencies of the body, in the format of <see cref="ShellWord.Dependencies"/>, or null for constant text.</summary>
    public string? Dependencies { get; set; }

    /// <summary>The body as one word, without its last line break. Empty until the body has been read.</summary>
    public List<ShellWord> Body { get; } = [];
}

/// <summary>The quoting context of a template within a shell script.</summary>
internal enum ShellQuotingContext
{
    /// <summary>Any other context, such as a comment, quoted here-document, backquotes or parameter expansion.</summary>
    Other,

    /// <summary>Outside quotes, where a word is expected.</summary>
    Unquoted,

    /// <summary>Inside double quotes.</summary>
    DoubleQuoted,

    /// <summary>Inside single quotes.</summary>
    SingleQuoted,

    /// <summary>Inside <c>$((...))</c> or bash's <c>((...))</c>, where the shell evaluates arithmetic.</summary>
    Arithmetic,

    /// <summary>In the plain text of a here-document whose delimiter is not quoted.</summary>
    HereDocument,
}

/// <summary>The result of parsing a shell script.</summary>
/// <param name="Commands">Every simple command, including nested ones.</param>
/// <param name="Functions">The functions that the script defines.</param>
/// <param name="Error">The reason why parsing was incomplete, or null. Callers must fail closed if it is set.</param>
internal sealed record ParsedScript(IReadOnlyList<ScriptCommand> Commands, IReadOnlySet<string> Functions, string? Error)
{
    /// <summary>The values assigned to variables, including loop variables.</summary>
    public IReadOnlyList<(string Name, ShellWord Value)> AssignedValues { get; init; } = [];

    /// <inheritdoc cref="ShellScriptParseState.Substitutions"/>
    public IReadOnlyList<(int Start, string Text)> Substitutions { get; init; } = [];

    /// <inheritdoc cref="ShellScriptParseState.BashSyntax"/>
    public string? BashSyntax { get; init; }

    /// <inheritdoc cref="ShellScriptParseState.ExpandsPrompt"/>
    public bool ExpandsPrompt { get; init; }

    /// <summary>Where the script sets its variables.</summary>
    public required ShellFlowRecorder Flow { get; init; }
}
