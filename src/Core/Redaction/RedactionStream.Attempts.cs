using System.Runtime.InteropServices;
using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

public sealed partial class RedactionStream
{
    /// <summary>The maximum number of bytes masked for a PEM block that has no END line.</summary>
    private const long MaxPemBlockLength = 64 * 1024;

    private const int MaxPemEndLineLength = 80;
    private const int MinDistinctiveAnchor = 4;

    /// <summary>When individual matches are being collected, up to this many duplicate attempts are tracked separately.</summary>
    private const int MaxSeparateAttempts = 32;

    /// <summary>An in-progress match of a rule whose anchor was found.</summary>
    [StructLayout(LayoutKind.Auto)]
    private struct RuleMatchAttempt
    {
        internal int Rule;
        internal int Part;
        internal int Count;

        /// <summary>The stream position at which the anchor starts. <see cref="AnchorEnd"/> is the position at which it ends.</summary>
        internal long Start;
        internal long AnchorEnd;

        /// <summary>The start of the range to mask so far.</summary>
        internal long MaskStart;
        internal long MaskEnd;
        internal bool IsMatch;

        /// <summary>The number of bytes of a PEM block's END marker matched so far, and then of its whole END line.</summary>
        internal int EndMatched;
    }

    private void StartRuleMatch(int rule, int length, int end)
    {
        var definition = _rules.Rules[rule];
        if (definition.Scanner is { } scanner)
        {
            AddLineAnchor(scanner, end);
            return;
        }

        var start = end - length;
        var text = _text.Span;
        // The automaton ignores case, so verify the anchor of a case-sensitive rule.
        if (!definition.IgnoreCase && !MatchesAnchorExactly(definition, text[start..end]))
            return;
        if (definition.DetectedProgramGroup != 0)
        {
            StartTrackingCommand(definition.DetectedProgramGroup, start, end);
            return;
        }

        if (definition.Id == BuiltInRedactionRules.PrivateKey && IsInPemBlock())
            return;
        if (definition.EndsKeyBody)
        {
            MaskKeyBody(start, definition.Id);
            return;
        }

        if (definition.CheckContext?.Invoke(text[Math.Max(0, end - ContextLength)..end]) == false)
            return;
        if (definition.AtWordStart && start > 0 && IsWordByte(text[start - 1]))
            return;
        // `NOPASSWD` is a sudoers tag that is followed by a command, not a password.
        if (text[..end].EndsWith("NOPASSWD"u8))
            return;
        var attempt = new RuleMatchAttempt
        {
            Rule = rule,
            Part = -1,
            Start = _bufferOffset + start,
            AnchorEnd = _bufferOffset + end,
            MaskStart = definition.MaskFrom < 0 ? _bufferOffset + start : long.MaxValue,
            MaskEnd = _bufferOffset + end,
        };
        if (definition.MaskFrom < 0 && definition.CanMatchEndInPart(-1))
            RecordMatch(ref attempt, definition);
        if (definition.Parts.Length > 0)
            _attempts.Add(attempt);
    }

    private bool IsInPemBlock() => _attempts.Exists(a => a.IsMatch && _rules.Rules[a.Rule].IsPemBlock);

    private static bool MatchesAnchorExactly(RedactionRule rule, ReadOnlySpan<byte> text)
    {
        foreach (var anchor in rule.Anchors)
            if (text.SequenceEqual(anchor))
                return true;
        return false;
    }

    private static bool IsWordByte(byte b) => char.IsAsciiLetterOrDigit((char)b) || b == '_';

    private void AdvanceAttempts(byte b, long position)
    {
        if (_attempts.Count == 0)
            return;
        var attempts = CollectionsMarshal.AsSpan(_attempts);
        var activeCount = 0;
        for (var i = 0; i < attempts.Length; i++)
        {
            var attempt = attempts[i];
            var rule = _rules.Rules[attempt.Rule];
            var isActive = attempt.IsMatch && rule.IsPemBlock
                ? AdvancePemBlock(ref attempt, b, position)
                : AdvanceAttempt(ref attempt, rule, b, position);
            if (!isActive && IsUndecided(attempt, rule) && IsSecret(attempt, rule, b)) RecordMatch(ref attempt, rule);
            if (isActive
                && ((_matches is not null && activeCount < MaxSeparateAttempts) || !IsRedundantAttempt(attempts[..activeCount], attempt, rule)))
                attempts[activeCount++] = attempt;
        }

        _attempts.RemoveRange(activeCount, _attempts.Count - activeCount);
    }

    /// <summary>Advances an attempt by one byte.</summary>
    /// <returns>False if the attempt has ended, whether or not it matched.</returns>
    private bool AdvanceAttempt(ref RuleMatchAttempt attempt, RedactionRule rule, byte b, long position)
    {
        while (attempt.Part < 0 || attempt.Count >= rule.Parts[attempt.Part].Max || !rule.Parts[attempt.Part].Bytes[b])
        {
            if (attempt.Part >= 0 && attempt.Count < rule.Parts[attempt.Part].Min)
                return false;
            attempt.Part++;
            attempt.Count = 0;
            if (attempt.Part == rule.Parts.Length)
                return false;
        }

        if (attempt.Count < RedactionRulePart.Unbounded - 1)
            attempt.Count++;
        if (attempt.Part >= rule.MaskFrom && attempt.Part < rule.MaskTo)
        {
            attempt.MaskStart = Math.Min(attempt.MaskStart, position);
            attempt.MaskEnd = position + 1;
        }

        if (attempt.Count < rule.Parts[attempt.Part].Min || !rule.CanMatchEndInPart(attempt.Part))
            return true;
        if (
            !attempt.IsMatch
            && rule.RequiredText is { } requiredText
            && _text.Span[(int)(attempt.Start - _bufferOffset)..(int)(position - _bufferOffset)].IndexOf(requiredText) < 0
        )
            return false;
        var isReference = rule.MayBePlain && IsUndecided(attempt, rule) && PlainValueDetector.IsReferenceStart(GetCandidateValue(attempt));
        if (!isReference && IsUndecided(attempt, rule) && NeedsMoreText(attempt, rule))
            return true;
        if (isReference || (!attempt.IsMatch && rule.CheckValue?.Invoke(GetCandidateValue(attempt), 0) == false))
        {
            attempt.MaskStart = long.MaxValue;
            return false;
        }

        RecordMatch(ref attempt, rule);
        return rule.IsPemBlock || rule.MaskTo == rule.Parts.Length;
    }

    /// <summary>Returns whether the attempt has started reading a value that is not yet known to be a secret.</summary>
    private static bool IsUndecided(in RuleMatchAttempt attempt, RedactionRule rule) =>
        (rule.MayBeMessage || rule.MayBePlain || rule.CheckValue is not null) && !attempt.IsMatch && attempt.MaskStart < long.MaxValue;

    private bool NeedsMoreText(in RuleMatchAttempt attempt, RedactionRule rule)
    {
        var value = GetCandidateValue(attempt);
        if (rule.CheckValue is not null) return value.Length < RedactionRule.MaxCheckedValueLength;
        if (rule.MayBePlain && PlainValueDetector.MayBecomePlain(value)) return true;
        return rule.MayBeMessage && MessageWordDetector.MayBecomeMessageWord(GetTextBeforeValue(attempt), value);
    }

    private bool IsSecret(in RuleMatchAttempt attempt, RedactionRule rule, byte next)
    {
        var value = GetCandidateValue(attempt);
        if (rule.CheckValue is not null) return rule.CheckValue(value, next);
        if (rule.MayBePlain && PlainValueDetector.IsSwitch(value)) return false;
        return !rule.MayBeMessage || !MessageWordDetector.IsMessageWord(GetTextBeforeValue(attempt), value, next);
    }

    private ReadOnlySpan<byte> GetTextBeforeValue(in RuleMatchAttempt attempt) => _text.Span[..(int)(attempt.MaskStart - _bufferOffset)];

    private ReadOnlySpan<byte> GetCandidateValue(in RuleMatchAttempt attempt) =>
        _text.Span[(int)(attempt.MaskStart - _bufferOffset)..(int)(attempt.MaskEnd - _bufferOffset)];

    /// <summary>Resolves attempts whose value might be an ordinary word in a message, as if the line ended here.</summary>
    private void ResolveUndecidedAttempts()
    {
        foreach (ref var attempt in CollectionsMarshal.AsSpan(_attempts))
        {
            var rule = _rules.Rules[attempt.Rule];
            if (IsUndecided(attempt, rule) && IsSecret(attempt, rule, (byte)'\n')) RecordMatch(ref attempt, rule);
        }
    }

    /// <summary>Treats a partial token as a match if it follows a distinctive prefix.</summary>
    private void MatchPartialTokens()
    {
        foreach (ref var attempt in CollectionsMarshal.AsSpan(_attempts))
        {
            var rule = _rules.Rules[attempt.Rule];
            if (!attempt.IsMatch && !rule.IsPemBlock && rule.MaskFrom < 0 && attempt.Part >= 0
                && attempt.AnchorEnd - attempt.Start >= MinDistinctiveAnchor)
                RecordMatch(ref attempt, rule);
        }
    }

    private void RecordMatch(ref RuleMatchAttempt attempt, RedactionRule rule)
    {
        if (!attempt.IsMatch && _isCounted)
            _redactor.RecordRuleMatch(rule.Id);
        attempt.IsMatch = true;
        AddMaskedRange(attempt.MaskStart, attempt.MaskEnd);
        _matches?[(attempt.Rule, attempt.Start)] = new(rule.Id, (int)attempt.MaskStart, (int)attempt.MaskEnd);
    }

    /// <summary>
    /// Returns whether an older attempt makes this one redundant. Two attempts of a rule behave identically if they are in the same part
    /// with the same count, or if both have met the minimum of an open-ended part. Dropping duplicates bounds the number of attempts by the
    /// rules rather than by the text.
    /// </summary>
    private static bool IsRedundantAttempt(ReadOnlySpan<RuleMatchAttempt> older, in RuleMatchAttempt attempt, RedactionRule rule)
    {
        // An older attempt cannot replace one whose value still has to be checked.
        if (attempt.Part < 0 || (attempt.IsMatch && rule.IsPemBlock) || (rule.CheckValue is not null && !attempt.IsMatch))
            return false;
        var part = rule.Parts[attempt.Part];
        var hasMetMinimum = part.Max == RedactionRulePart.Unbounded && (attempt.Count == Math.Max(1, part.Min) || rule.CheckValue is not null);
        if (attempt.Count > 1 && !hasMetMinimum)
            return false;
        foreach (var other in older)
            if (
                other.Rule == attempt.Rule
                && other.Part == attempt.Part
                && (hasMetMinimum ? other.Count >= attempt.Count : other.Count == attempt.Count)
                && !(other.IsMatch && rule.IsPemBlock)
                && (rule.CheckValue is null || other.IsMatch)
            )
                return true;
        return false;
    }

    /// <summary>Masks the next byte of a PEM block. Returns false when the block has ended.</summary>
    private bool AdvancePemBlock(ref RuleMatchAttempt attempt, byte b, long position)
    {
        AddMaskedRange(position, position + 1);
        var endMarker = "-----END "u8;
        if (attempt.EndMatched < endMarker.Length)
        {
            attempt.EndMatched = b == endMarker[attempt.EndMatched] ? attempt.EndMatched + 1
                : b != '-' ? 0
                : attempt.EndMatched == 5 ? 5 : 1;
            return position - attempt.Start < MaxPemBlockLength;
        }

        // Consume the rest of the END line: the label followed by five hyphens.
        attempt.EndMatched++;
        attempt.Count = b == '-' ? attempt.Count + 1 : 0;
        return attempt.Count < 5 && b is not ((byte)'\n' or (byte)'\r') && attempt.EndMatched < MaxPemEndLineLength;
    }
}
