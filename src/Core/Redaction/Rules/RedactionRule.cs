namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// A run of bytes out of a set. Runs are possessive: each takes as much as it can and gives nothing back, so a pattern is tried in one pass.
/// </summary>
/// <param name="Max"><see cref="Open"/> for a last part without limit.</param>
internal sealed record RulePart(ByteSet Bytes, int Min, int Max)
{
    internal const int Open = int.MaxValue;
}

/// <summary>Checks the text that ends with a rule's anchor: at most <see cref="RedactionStream.Context"/> bytes.</summary>
internal delegate bool ContextCheck(ReadOnlySpan<byte> before);

/// <summary>Checks a value once it has ended or has <see cref="RedactionRule.MaxCheckedValue"/> bytes.</summary>
/// <param name="next">The byte that ended it; 0 if it continues.</param>
internal delegate bool ValueCheck(ReadOnlySpan<byte> value, byte next);

/// <summary>One pattern: fixed words to look for, then parts.</summary>
internal sealed record RedactionRule
{
    internal const int MaxCheckedValue = 128;

    internal required string Id { get; init; }

    /// <summary>Words, one of which begins every match; lower case when case does not count.</summary>
    internal required ImmutableArray<byte[]> Anchors { get; init; }

    internal bool IgnoreCase { get; init; }

    /// <summary>No letter, digit or underscore may stand before it.</summary>
    internal bool AtWordStart { get; init; }

    internal ImmutableArray<RulePart> Parts { get; init; } = [];

    /// <summary>The part with which the secret begins; -1 when the anchor belongs to it.</summary>
    internal int MaskFrom { get; init; } = -1;

    /// <summary>The part before which the secret ends.</summary>
    internal int MaskTo { get; init; }

    /// <summary>A match counts only if it holds this.</summary>
    internal byte[]? Holding { get; init; }

    /// <summary>The match is the heading of a PEM block, which is masked up to its end.</summary>
    internal bool IsBlock { get; init; }

    /// <summary>Holds only within a command that names a program of these groups; 0 everywhere.</summary>
    internal int Within { get; init; }

    /// <summary>Finds no secret: its words name programs of this group.</summary>
    internal int Names { get; init; }

    /// <summary>What it finds may be a word of a message: <see cref="MessageWords"/>.</summary>
    internal bool MayBeMessage { get; init; }

    /// <summary>The rule applies only where this accepts the preceding text.</summary>
    internal ContextCheck? CheckContext { get; init; }

    /// <summary>A match counts only if this accepts its value.</summary>
    internal ValueCheck? CheckValue { get; init; }

    /// <summary>The anchor is the END line of a private key: the base64 lines before it are masked.</summary>
    internal bool EndsKeyBody { get; init; }

    /// <summary>Whether a match may end with this part: nothing after it is needed.</summary>
    internal bool MayEndIn(int part)
    {
        for (var i = part + 1; i < Parts.Length; i++)
            if (Parts[i].Min > 0)
                return false;
        return true;
    }
}
