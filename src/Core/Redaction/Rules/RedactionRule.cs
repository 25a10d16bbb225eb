namespace Cavra.Actors.Redaction.Rules;

/// <summary>
/// One part of a redaction pattern: a repeated byte class. Repetition is possessive (it never backtracks), so a pattern is matched in a
/// single pass.
/// </summary>
/// <param name="Max">The maximum number of repetitions, or <see cref="Unbounded"/> for an unbounded last part.</param>
internal sealed record RedactionRulePart(ByteSet Bytes, int Min, int Max)
{
    internal const int Unbounded = int.MaxValue;
}

/// <summary>
/// Decides whether a rule applies, given up to <see cref="RedactionStream.ContextLength"/> bytes of text that end with the rule's anchor.
/// </summary>
internal delegate bool RuleContextPredicate(ReadOnlySpan<byte> before);

/// <summary>
/// Decides whether a matched value is a secret. Called when the value ends or reaches <see cref="RedactionRule.MaxCheckedValueLength"/> bytes.
/// </summary>
/// <param name="next">The byte that ended the value, or 0 if the value continues.</param>
internal delegate bool SecretValuePredicate(ReadOnlySpan<byte> value, byte next);

internal enum LineScannerKind
{
    Settings,
    CredentialLines,
}

/// <summary>A parsed redaction pattern: literal anchors to search for, followed by a sequence of parts.</summary>
internal sealed record RedactionRule
{
    internal const int MaxCheckedValueLength = 128;

    internal required string Id { get; init; }

    /// <summary>The literals with which a match can start. They are lowercase if the rule ignores case.</summary>
    internal required ImmutableArray<byte[]> Anchors { get; init; }

    internal bool IgnoreCase { get; init; }

    /// <summary>Whether the anchor must not be preceded by a letter, digit or underscore.</summary>
    internal bool AtWordStart { get; init; }

    internal ImmutableArray<RedactionRulePart> Parts { get; init; } = [];

    /// <summary>The index of the first part to mask, or -1 if the anchor is masked too.</summary>
    internal int MaskFrom { get; init; } = -1;

    /// <summary>The index of the first part after the masked range.</summary>
    internal int MaskTo { get; init; }

    /// <summary>Text that a match must contain, if any.</summary>
    internal byte[]? RequiredText { get; init; }

    /// <summary>Whether the match is the header of a PEM block, in which case the whole block is masked.</summary>
    internal bool IsPemBlock { get; init; }

    /// <summary>A bit mask of the program groups in whose commands the rule applies, or 0 if it applies everywhere.</summary>
    internal int RequiredProgramGroups { get; init; }

    /// <summary>If nonzero, the rule masks nothing and its anchors are the names of the programs in this group.</summary>
    internal int DetectedProgramGroup { get; init; }

    /// <summary>Whether the matched value may be an ordinary word in a message. See <see cref="MessageWordDetector"/>.</summary>
    internal bool MayBeMessage { get; init; }

    /// <summary>Whether the matched value may be a switch or a path. See <see cref="PlainValueDetector"/>.</summary>
    internal bool MayBePlain { get; init; }

    /// <summary>If set, the rule has no parts, and this scanner inspects the line around each anchor.</summary>
    internal LineScannerKind? Scanner { get; init; }

    /// <summary>An optional check of the preceding text. The rule applies only if the check returns true.</summary>
    internal RuleContextPredicate? CheckContext { get; init; }

    /// <summary>An optional check of the matched value. The value is masked only if the check returns true.</summary>
    internal SecretValuePredicate? CheckValue { get; init; }

    /// <summary>Whether the anchor is the END line of a private key, in which case the base64 lines before it are masked.</summary>
    internal bool EndsKeyBody { get; init; }

    /// <summary>Returns whether a match can end in this part because all later parts are optional.</summary>
    internal bool CanMatchEndInPart(int part)
    {
        for (var i = part + 1; i < Parts.Length; i++)
            if (Parts[i].Min > 0)
                return false;
        return true;
    }
}
