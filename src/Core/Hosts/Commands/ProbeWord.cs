using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>An argument that a probe can expand without running the requester's code. It is rebuilt from its parts, and never copied.</summary>
/// <param name="Code">The word as shell code.</param>
/// <param name="Literal">Its value, or null if only the host can tell.</param>
public sealed record ProbeWord(string Code, string? Literal)
{
    /// <summary>The text before the first expansion. <c>/</c> stands for the home directory.</summary>
    internal string Start { get; private init; } = Literal ?? "";

    internal bool HasWildcard { get; private init; }

    /// <summary>Whether the word is the content of a file, or the output of <c>pgrep</c> or <c>pidof</c>.</summary>
    internal bool IsComputed { get; private init; }

    /// <summary>The text with which the absolute paths at and below the word start, as far as it is known.</summary>
    internal string PathStart => HostPaths.Normalize(Start) switch
    {
        null or "/" => "",
        var path => Literal is null ? path : path + "/",
    };

    internal static ProbeWord FromText(string text) => new(ShellQuoting.QuoteAlways(text), text);

    /// <summary>Returns null for a word with any other expansion.</summary>
    internal static ProbeWord? FromWord(UnexpandedWord word, ShellWordExpander expander)
    {
        var parts = word.Pieces.Select(piece => FromPiece(piece, expander)).OfType<ProbeWord>().ToList();
        if (parts.Count < word.Pieces.Count)
            return null;
        var start = string.Concat(parts.Select(part => part.Literal).TakeWhile(text => text is not null));
        if (parts.Find(part => part.Literal is null) is not { } expansion)
            return FromText(start);
        return new(string.Concat(parts.Select(part => part.Code)), null)
        {
            Start = start + expansion.Start,
            HasWildcard = parts.Exists(part => part.HasWildcard),
            IsComputed = parts.Exists(part => part.IsComputed),
        };
    }

    private static ProbeWord? FromPiece(ShellWordPiece piece, ShellWordExpander expander) => piece switch
    {
        { Kind: ShellWordPieceKind.Literal, Symbol: { } text } when text.All(IsPatternCharacter) => new(text, text),
        { Kind: ShellWordPieceKind.Literal } => FromText(piece.Text),
        { Kind: ShellWordPieceKind.Pattern, Symbol: { } wildcard } => new(wildcard, null) { HasWildcard = true },
        { Kind: ShellWordPieceKind.Unknown, Symbol: "~", Text: "/" } => new("~", null) { Start = "/" },
        { Kind: ShellWordPieceKind.Variable, Text: "HOME", IsAssigned: false } => new("\"$HOME\"", null) { Start = "/" },
        { Kind: ShellWordPieceKind.Variable, IsAssigned: true } => FromVariable(piece, expander),
        { Kind: ShellWordPieceKind.FileContent } => FromOutput(["cat", "--", piece.Text]),
        { Kind: ShellWordPieceKind.Output, Command: { IsPlain: true, Words: [{ Literal: "pgrep" or "pidof" }, ..] words } }
            when words.All(word => word.Literal is not null) => FromOutput(words.Select(word => word.Literal!)),
        _ => null,
    };

    private static ProbeWord? FromVariable(ShellWordPiece piece, ShellWordExpander expander)
    {
        if (expander.GetAssignedValues(piece.Text) is not [{ Dynamic: false, Text: var value }])
            return null;
        if (piece.IsQuoted)
            return FromText(value);
        return value.Length > 0 && value.All(IsPatternCharacter) ? new(value, value) : null;
    }

    private static ProbeWord FromOutput(IEnumerable<string> command) =>
        new($"$({string.Join(' ', command.Select(ShellQuoting.QuoteAlways))})", null) { IsComputed = true };

    // Quotes would change what these mean between brackets or after a tilde.
    private static bool IsPatternCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is ']' or '!' or '^' or ':' or '-' or '/' or '.' or '_';
}
