namespace Cavra.Actors.CommandAnalysis.Proof;

internal enum ShellWordPieceKind
{
    /// <summary>Constant text.</summary>
    Literal,

    /// <summary>An unquoted <c>*</c>, <c>?</c> or <c>[</c> that starts file name expansion.</summary>
    Pattern,

    /// <summary>The value of the variable named by the piece's text.</summary>
    Variable,

    /// <summary>An integer, such as <c>$?</c> or the result of arithmetic.</summary>
    Number,

    /// <summary>The content of the file named by the piece's text, as in <c>$(cat FILE)</c>.</summary>
    FileContent,

    /// <summary>The output of a pipeline of simple commands.</summary>
    Output,

    /// <summary>Any text that starts with the piece's text.</summary>
    Unknown,
}

/// <summary>A literal or an expansion within a shell word.</summary>
/// <param name="Text">The literal text, variable name, file name or known prefix, depending on <paramref name="Kind"/>.</param>
/// <param name="IsQuoted">Whether the value is protected from field splitting and file name expansion.</param>
/// <param name="IsAssigned">For a variable, whether the script has assigned it on every path to this point.</param>
internal readonly record struct ShellWordPiece(ShellWordPieceKind Kind, string Text = "", bool IsQuoted = true, bool IsAssigned = false)
{
    /// <summary>The piece as written, if it is a wildcard, a tilde or unquoted text.</summary>
    public string? Symbol { get; init; }

    /// <summary>For output, the last command of the pipeline.</summary>
    public UnexpandedCommand? Command { get; init; }
}

/// <summary>A shell word before expansion.</summary>
internal sealed record UnexpandedWord(IReadOnlyList<ShellWordPiece> Pieces)
{
    /// <summary>Any single value.</summary>
    public static readonly UnexpandedWord Unknown = new([new ShellWordPiece(ShellWordPieceKind.Unknown)]);

    /// <summary>The text of a word without expansions, or null.</summary>
    public string? Literal => Pieces.All(p => p.Kind == ShellWordPieceKind.Literal) ? string.Concat(Pieces.Select(p => p.Text)) : null;

    public static UnexpandedWord FromText(string text) => new([new ShellWordPiece(ShellWordPieceKind.Literal, text)]);
}

/// <summary>Where the standard input of a command comes from.</summary>
internal enum StdinSource
{
    /// <summary>From the step, which supplies none.</summary>
    Step,

    /// <summary>From <c>/dev/null</c> or an empty <c>echo</c>.</summary>
    Empty,

    /// <summary>From a pipe, file or here-document.</summary>
    Data,
}

/// <summary>A simple command before expansion.</summary>
internal sealed class UnexpandedCommand(IReadOnlyList<UnexpandedWord> words)
{
    public IReadOnlyList<UnexpandedWord> Words { get; } = words;

    public StdinSource Input { get; set; }

    /// <summary>The offset of the first word in the script.</summary>
    public int Start { get; init; }

    public int LastWordStart { get; set; }

    /// <summary>Whether the command has no assignments, and no redirection but <c>2&gt;/dev/null</c>.</summary>
    public bool IsPlain { get; init; }

    /// <summary>The simple command whose output only this command reads, or null.</summary>
    public UnexpandedCommand? Producer { get; set; }
}

/// <summary>One value that a script may assign to a variable.</summary>
/// <param name="IsList">Whether the word expands to several values, as in a <c>for</c> loop.</param>
internal sealed record ShellVariableAssignment(string Name, UnexpandedWord Value, bool IsList = false);

/// <summary>
/// The commands, assignments and redirections that <see cref="StrictShellParser"/> found in a script, including those in substitutions.
/// </summary>
internal sealed class StrictShellParseResult
{
    public List<UnexpandedCommand> Commands { get; } = [];

    public List<ShellVariableAssignment> Assignments { get; } = [];

    /// <summary>Variables that the script may read before it assigns them.</summary>
    public HashSet<string> ReadBeforeAssignment { get; } = new(StringComparer.Ordinal);

    /// <summary>Variables that reach the environment of a program.</summary>
    public HashSet<string> Exported { get; } = new(StringComparer.Ordinal);

    /// <summary>Words that the shell evaluates as arithmetic. Bash runs substitutions in them unless they hold plain integers.</summary>
    public List<UnexpandedWord> ArithmeticOperands { get; } = [];

    /// <summary>Targets of input redirections.</summary>
    public List<UnexpandedWord> InputFiles { get; } = [];

    /// <summary>Whether output is redirected to a file.</summary>
    public bool WritesFile { get; set; }

    /// <summary>The commands with their redirections, in the order in which they start.</summary>
    public List<ShellStatement> Statements { get; } = [];

    /// <summary>The pipelines, in the order in which they end.</summary>
    public List<ShellPipeline> Pipelines { get; } = [];

    public bool HasLoop { get; set; }

    /// <summary>Whether here-documents may contain <c>${name}</c>.</summary>
    public bool AllowsBracesInHereDocuments { get; init; }
}

/// <summary>
/// Thrown to stop the read-only analysis at an unsupported shell construct. The analysis always catches it, so callers never see it.
/// </summary>
internal sealed class UnsupportedShellException(string construct) : Exception(construct);
