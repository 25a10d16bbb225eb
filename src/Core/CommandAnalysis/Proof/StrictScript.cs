namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>The kinds of piece that a shell word consists of.</summary>
internal enum PieceKind
{
    /// <summary>Constant text.</summary>
    Literal,

    /// <summary>An unquoted <c>*</c>, <c>?</c> or <c>[</c> that starts file name expansion.</summary>
    Pattern,

    /// <summary>The value of the variable that the piece's text names.</summary>
    Variable,

    /// <summary>An integer, such as <c>$?</c> or the result of arithmetic.</summary>
    Number,

    /// <summary>The content of the file that the piece's text names: <c>$(cat FILE)</c>.</summary>
    FileContent,

    /// <summary>Any text that starts with the piece's text.</summary>
    Unknown,
}

/// <summary>One piece of a shell word.</summary>
/// <param name="Kind">What the piece expands to.</param>
/// <param name="Text">Its text, as <paramref name="Kind"/> defines it.</param>
/// <param name="IsQuoted">Whether its value is protected from field splitting and file name expansion.</param>
/// <param name="IsAssigned">For a variable: whether the script has assigned it on every path to this point.</param>
internal readonly record struct WordPiece(PieceKind Kind, string Text = "", bool IsQuoted = true, bool IsAssigned = false);

/// <summary>A shell word before expansion.</summary>
internal sealed record StrictWord(IReadOnlyList<WordPiece> Pieces)
{
    /// <summary>Any single value.</summary>
    public static readonly StrictWord Unknown = new([new WordPiece(PieceKind.Unknown)]);

    /// <summary>The text of a word without expansions, or null.</summary>
    public string? Literal => Pieces.All(p => p.Kind == PieceKind.Literal) ? string.Concat(Pieces.Select(p => p.Text)) : null;

    public static StrictWord FromText(string text) => new([new WordPiece(PieceKind.Literal, text)]);
}

/// <summary>Where the standard input of a command comes from.</summary>
internal enum InputSource
{
    /// <summary>From the step, which supplies none.</summary>
    Step,

    /// <summary>From <c>/dev/null</c> or an empty <c>echo</c>.</summary>
    Empty,

    /// <summary>From a pipe, file or here-document.</summary>
    Data,
}

/// <summary>A simple command before expansion.</summary>
internal sealed class StrictCommand(IReadOnlyList<StrictWord> words)
{
    public IReadOnlyList<StrictWord> Words { get; } = words;

    public InputSource Input { get; set; }
}

/// <summary>One value that a variable may get.</summary>
/// <param name="Name">The variable.</param>
/// <param name="Value">The word that is assigned.</param>
/// <param name="IsList">Whether the word expands to several values, as in a <c>for</c> loop.</param>
internal sealed record StrictAssignment(string Name, StrictWord Value, bool IsList = false);

/// <summary>What <see cref="StrictShellParser"/> found in a script, including its substitutions.</summary>
internal sealed class StrictScript
{
    public List<StrictCommand> Commands { get; } = [];

    public List<StrictAssignment> Assignments { get; } = [];

    /// <summary>Variables that reach the environment of a program.</summary>
    public HashSet<string> Exported { get; } = new(StringComparer.Ordinal);

    /// <summary>Words that the shell evaluates as arithmetic. Bash runs substitutions in them unless they hold plain integers.</summary>
    public List<StrictWord> Numbers { get; } = [];

    /// <summary>Targets of input redirections.</summary>
    public List<StrictWord> InputFiles { get; } = [];

    /// <summary>Whether output is redirected to a file.</summary>
    public bool WritesFile { get; set; }
}

/// <summary>Stops the analysis at a construct outside the supported subset. It never leaves this folder.</summary>
internal sealed class UnsupportedShellException(string construct) : Exception(construct);
