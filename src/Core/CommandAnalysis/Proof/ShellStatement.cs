namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>A redirection of output to a file.</summary>
internal sealed record OutputRedirect(UnexpandedWord Path, bool Appends, bool IsStandardOutput);

/// <summary>A simple or compound command with its redirections and its place in the script.</summary>
internal sealed class ShellStatement
{
    /// <summary>Null for a compound command, and for redirections and assignments on their own.</summary>
    public UnexpandedCommand? Command { get; set; }

    public bool IsCompound { get; set; }

    /// <summary>Whether the statement is inside a compound command or a substitution.</summary>
    public required bool IsNested { get; init; }

    /// <summary>The <c>&amp;&amp;</c> or <c>||</c> before the statement's pipeline, or null.</summary>
    public string? Joiner { get; set; }

    public bool IsPiped { get; set; }

    public bool IsRedirected { get; set; }

    public List<OutputRedirect> Outputs { get; } = [];

    /// <summary>The here-document or here-string on standard input.</summary>
    public UnexpandedWord? InputText { get; set; }

    public UnexpandedWord? InputFile { get; set; }
}
