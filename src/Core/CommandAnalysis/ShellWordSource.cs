namespace Cavra.Actors.CommandAnalysis;

/// <summary>Where a word is written, and which of its parts the shell computes.</summary>
/// <param name="Start">The offset of the word in the script.</param>
internal sealed record ShellWordSource(int Start, int Length)
{
    /// <summary>The expansions, in order.</summary>
    public IReadOnlyList<ShellExpansion> Expansions { get; init; } = [];

    /// <summary>Whether the literal text may contain a file name pattern or a brace expansion.</summary>
    public bool HasPattern { get; init; }
}

/// <summary>A part of a word that the shell computes.</summary>
/// <param name="Offset">The position in <see cref="ShellWord.Text"/> at which the result is inserted.</param>
/// <param name="Name">The variable or positional parameter, or null for any other expansion, such as a command substitution.</param>
internal sealed record ShellExpansion(int Offset, bool IsQuoted, string? Name = null)
{
    /// <summary>For a command substitution that only prints its arguments, those arguments.</summary>
    public IReadOnlyList<ShellWord>? PrintedWords { get; init; }

    /// <summary>Whether the variable holds the name of the variable to expand, as in <c>${!name}</c>.</summary>
    public bool IsIndirect { get; init; }

    /// <summary>The literal text of an array subscript, or null.</summary>
    public string? Subscript { get; init; }

    /// <summary>Whether the subscript contains an expansion, which its literal text leaves out.</summary>
    public bool HasComputedSubscript { get; init; }

    /// <summary>The operator after the name, such as <c>:-</c> or <c>%%</c>. Empty if there is none.</summary>
    public string Operator { get; init; } = "";

    /// <summary>The word after the operator.</summary>
    public ShellWord Operand { get; init; } = new("");
}
