using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>An argument of a call: what is known about its value in advance, and the code with which a host can expand it.</summary>
public sealed record HostWord
{
    private static readonly ShellWord UnknownValue = new("", Dynamic: true);

    private HostWord(string code, string? literal)
    {
        Code = code;
        Start = literal ?? "";
        Value = literal is null ? UnknownValue : new(literal);
    }

    /// <summary>A word about which nothing is known.</summary>
    internal static HostWord Unknown { get; } = new("", null) { CanBeRebuilt = false };

    /// <summary>The word as shell code. It is rebuilt from its parts, and never copied, so that it cannot run the requester's code.</summary>
    public string Code { get; private init; }

    /// <summary>The word's value, or null if only the host can tell.</summary>
    public string? Literal => Value is { Dynamic: false, IsPattern: false } ? Value.Text : null;

    /// <summary>Whether the word has a <see cref="Code"/>.</summary>
    internal bool CanBeRebuilt { get; init; } = true;

    /// <summary>The word's only possible value, or else a dynamic word.</summary>
    internal ShellWord Value { get; init; }

    internal string Text => Value.Text;

    /// <summary>The word as <see cref="PathPatternReader"/> writes it, if wildcards and <c>~</c> are its only unknown parts.</summary>
    internal string? Pattern { get; private init; }

    /// <summary>The text before the first expansion. <c>/</c> stands for the home directory.</summary>
    internal string Start { get; private init; }

    internal bool HasWildcard { get; private init; }

    /// <summary>Whether the word is the content of a file, or the output of <c>pgrep</c> or <c>pidof</c>.</summary>
    internal bool IsComputed { get; private init; }

    /// <summary>The file whose content is the whole word, or null.</summary>
    internal string? SourceFile { get; private init; }

    /// <summary>The text with which the absolute paths at and below the word start, as far as it is known.</summary>
    internal string PathStart => HostPaths.Normalize(Start) switch
    {
        null or "/" => "",
        var path => Literal is null ? path : path + "/",
    };

    /// <summary>The word as typed, if wildcards are its only unknown parts.</summary>
    private string? WildcardText { get; init; }

    /// <summary>Returns the word with its wildcards as plain text.</summary>
    internal HostWord Quote() => WildcardText is { } text ? FromText(text) : this;

    internal static HostWord FromText(string text) => new(ShellQuoting.QuoteAlways(text), text);

    internal static HostWord FromWord(UnexpandedWord word, ShellWordExpander expander)
    {
        var value = ExpandConstant(word);
        var pattern = value.Dynamic ? PathPatternReader.ReadPattern(word, ExpandConstant) : null;
        var texts = word.Pieces.Select(GetTypedText).ToList();
        var typed = value.Dynamic && !texts.Contains(null) ? string.Concat(texts) : null;
        return Rebuild(word, expander) with { Value = value, Pattern = pattern, WildcardText = typed };

        ShellWord ExpandConstant(UnexpandedWord part) =>
            expander.ExpandArguments([part]).Take(2).ToList() is [[var only]] ? only : UnknownValue;
    }

    private static string? GetTypedText(ShellWordPiece piece) => piece.Kind switch
    {
        ShellWordPieceKind.Literal => piece.Text,
        ShellWordPieceKind.Pattern => piece.Symbol,
        _ => null,
    };

    private static HostWord Rebuild(UnexpandedWord word, ShellWordExpander expander)
    {
        var parts = word.Pieces.Select(piece => FromPiece(piece, expander)).OfType<HostWord>().ToList();
        if (parts.Count < word.Pieces.Count)
            return Unknown;
        var start = string.Concat(parts.Select(part => part.Literal).TakeWhile(text => text is not null));
        if (parts.Find(part => part.Literal is null) is not { } expansion)
            return FromText(start);
        return new(string.Concat(parts.Select(part => part.Code)), null)
        {
            Start = start + expansion.Start,
            HasWildcard = parts.Exists(part => part.HasWildcard),
            IsComputed = parts.Exists(part => part.IsComputed),
            SourceFile = parts.TrueForAll(part => part == expansion || part.Literal == "") ? expansion.SourceFile : null,
        };
    }

    private static HostWord? FromPiece(ShellWordPiece piece, ShellWordExpander expander) => piece switch
    {
        { Kind: ShellWordPieceKind.Literal, Symbol: { } text } when text.All(IsPatternCharacter) => new(text, text),
        { Kind: ShellWordPieceKind.Literal } => FromText(piece.Text),
        { Kind: ShellWordPieceKind.Pattern, Symbol: { } wildcard } => new(wildcard, null) { HasWildcard = true },
        { Kind: ShellWordPieceKind.Unknown, Symbol: "~", Text: "/" } => new("~", null) { Start = "/" },
        { Kind: ShellWordPieceKind.Variable, Text: "HOME", IsAssigned: false } => new("\"$HOME\"", null) { Start = "/" },
        { Kind: ShellWordPieceKind.Variable, IsAssigned: true } => FromVariable(piece, expander),
        { Kind: ShellWordPieceKind.FileContent } => FromOutput(["cat", "--", piece.Text]) with { SourceFile = piece.Text },
        { Kind: ShellWordPieceKind.Output, Command: { IsPlain: true, Words: [{ Literal: "pgrep" or "pidof" }, ..] words } }
            when words.All(word => word.Literal is not null) => FromOutput(words.Select(word => word.Literal!)),
        _ => null,
    };

    private static HostWord? FromVariable(ShellWordPiece piece, ShellWordExpander expander)
    {
        if (expander.GetAssignedValues(piece.Text) is not [{ Dynamic: false, Text: var value }])
            return null;
        if (piece.IsQuoted)
            return FromText(value);
        return value.Length > 0 && value.All(IsPatternCharacter) ? new(value, value) : null;
    }

    private static HostWord FromOutput(IEnumerable<string> command) =>
        new($"$({string.Join(' ', command.Select(ShellQuoting.QuoteAlways))})", null) { IsComputed = true };

    // Quotes would change what these mean between brackets or after a tilde.
    private static bool IsPatternCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is ']' or '!' or '^' or ':' or '-' or '/' or '.' or '_';
}
