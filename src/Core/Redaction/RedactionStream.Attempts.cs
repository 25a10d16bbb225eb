using System.Runtime.InteropServices;
using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

public sealed partial class RedactionStream
{
    /// <summary>The maximum number of bytes masked for a PEM block that has no END line.</summary>
    private const long LongestBlock = 64 * 1024;

    private const int LongestHeading = 80;
    private const int LikelyAnchor = 4;

    /// <summary>When individual matches are being collected, up to this many duplicate attempts are tracked separately.</summary>
    private const int MaxSeparateAttempts = 32;

    /// <summary>An in-progress match of a rule whose anchor was found.</summary>
    [StructLayout(LayoutKind.Auto)]
    private struct Attempt
    {
        internal int Rule;
        internal int Part;
        internal int Count;

        /// <summary>The stream position at which the anchor starts. <see cref="Body"/> is the position at which it ends.</summary>
        internal long Start;
        internal long Body;

        /// <summary>The start of the range to mask so far.</summary>
        internal long MaskStart;
        internal long MaskEnd;
        internal bool IsMatch;

        /// <summary>The number of bytes of a PEM block's END marker matched so far, and then of its whole END line.</summary>
        internal int EndMatched;
    }

    private void Try(int rule, int length, int end)
    {
        var definition = _rules.Rules[rule];
        var start = end - length;
        var text = _text.Span;
        // The automaton ignores case, so verify the anchor of a case-sensitive rule.
        if (!definition.IgnoreCase && !IsAnchor(definition, text[start..end]))
            return;
        if (definition.Names != 0)
        {
            BeginCommand(definition.Names, start, end);
            return;
        }

        if (definition.Id == BuiltInRules.PrivateKey && IsInBlock())
            return;
        if (definition.EndsKeyBody)
        {
            MaskKeyBody(start, definition.Id);
            return;
        }

        if (definition.CheckContext?.Invoke(text[Math.Max(0, end - Context)..end]) == false)
            return;
        if (definition.AtWordStart && start > 0 && IsWord(text[start - 1]))
            return;
        // `NOPASSWD` is a sudoers tag that is followed by a command, not a password.
        if (text[..end].EndsWith("NOPASSWD"u8))
            return;
        var attempt = new Attempt
        {
            Rule = rule,
            Part = -1,
            Start = _origin + start,
            Body = _origin + end,
            MaskStart = definition.MaskFrom < 0 ? _origin + start : long.MaxValue,
            MaskEnd = _origin + end,
        };
        if (definition.MaskFrom < 0 && definition.MayEndIn(-1))
            Match(ref attempt, definition);
        if (definition.Parts.Length > 0)
            _attempts.Add(attempt);
    }

    private bool IsInBlock() => _attempts.Exists(a => a.IsMatch && _rules.Rules[a.Rule].IsBlock);

    private static bool IsAnchor(RedactionRule rule, ReadOnlySpan<byte> text)
    {
        foreach (var anchor in rule.Anchors)
            if (text.SequenceEqual(anchor))
                return true;
        return false;
    }

    private static bool IsWord(byte b) => char.IsAsciiLetterOrDigit((char)b) || b == '_';

    private void FollowAttempts(byte b, long position)
    {
        if (_attempts.Count == 0)
            return;
        var attempts = CollectionsMarshal.AsSpan(_attempts);
        var kept = 0;
        for (var i = 0; i < attempts.Length; i++)
        {
            var attempt = attempts[i];
            var rule = _rules.Rules[attempt.Rule];
            var goesOn = attempt.IsMatch && rule.IsBlock ? InBlock(ref attempt, b, position) : Advance(ref attempt, rule, b, position);
            if (!goesOn && IsUndecided(attempt, rule) && IsSecret(attempt, rule, b)) Match(ref attempt, rule);
            if (goesOn && ((_matches is not null && kept < MaxSeparateAttempts) || !IsRepeat(attempts[..kept], attempt, rule)))
                attempts[kept++] = attempt;
        }

        _attempts.RemoveRange(kept, _attempts.Count - kept);
    }

    /// <summary>Advances an attempt by one byte.</summary>
    /// <returns>False if the attempt has ended, whether or not it matched.</returns>
    private bool Advance(ref Attempt attempt, RedactionRule rule, byte b, long position)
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

        if (attempt.Count < RulePart.Open - 1)
            attempt.Count++;
        if (attempt.Part >= rule.MaskFrom && attempt.Part < rule.MaskTo)
        {
            attempt.MaskStart = Math.Min(attempt.MaskStart, position);
            attempt.MaskEnd = position + 1;
        }

        if (attempt.Count < rule.Parts[attempt.Part].Min || !rule.MayEndIn(attempt.Part))
            return true;
        if (
            !attempt.IsMatch
            && rule.Holding is { } needed
            && _text.Span[(int)(attempt.Start - _origin)..(int)(position - _origin)].IndexOf(needed) < 0
        )
            return false;
        if (IsUndecided(attempt, rule) && NeedsMoreText(attempt, rule))
            return true;
        if (!attempt.IsMatch && rule.CheckValue?.Invoke(Value(attempt), 0) == false)
        {
            attempt.MaskStart = long.MaxValue;
            return false;
        }

        Match(ref attempt, rule);
        return rule.IsBlock || rule.MaskTo == rule.Parts.Length;
    }

    /// <summary>Returns whether the attempt has started reading a value that is not yet known to be a secret.</summary>
    private static bool IsUndecided(in Attempt attempt, RedactionRule rule) =>
        (rule.MayBeMessage || rule.CheckValue is not null) && !attempt.IsMatch && attempt.MaskStart < long.MaxValue;

    private bool NeedsMoreText(in Attempt attempt, RedactionRule rule) =>
        rule.CheckValue is null ? MessageWords.MayBecome(Before(attempt), Value(attempt)) : Value(attempt).Length < RedactionRule.MaxCheckedValue;

    private bool IsSecret(in Attempt attempt, RedactionRule rule, byte next) =>
        rule.CheckValue?.Invoke(Value(attempt), next) ?? !MessageWords.Has(Before(attempt), Value(attempt), next);

    private ReadOnlySpan<byte> Before(in Attempt attempt) => _text.Span[..(int)(attempt.MaskStart - _origin)];

    private ReadOnlySpan<byte> Value(in Attempt attempt) => _text.Span[(int)(attempt.MaskStart - _origin)..(int)(attempt.MaskEnd - _origin)];

    /// <summary>Resolves attempts whose value might be an ordinary word in a message, as if the line ended here.</summary>
    private void Decide()
    {
        foreach (ref var attempt in CollectionsMarshal.AsSpan(_attempts))
        {
            var rule = _rules.Rules[attempt.Rule];
            if (IsUndecided(attempt, rule) && IsSecret(attempt, rule, (byte)'\n')) Match(ref attempt, rule);
        }
    }

    /// <summary>Treats a partial token as a match if it follows a distinctive prefix.</summary>
    private void MatchLikely()
    {
        foreach (ref var attempt in CollectionsMarshal.AsSpan(_attempts))
        {
            var rule = _rules.Rules[attempt.Rule];
            if (!attempt.IsMatch && !rule.IsBlock && rule.MaskFrom < 0 && attempt.Part >= 0 && attempt.Body - attempt.Start >= LikelyAnchor)
                Match(ref attempt, rule);
        }
    }

    private void Match(ref Attempt attempt, RedactionRule rule)
    {
        if (!attempt.IsMatch && _isCounted)
            _redactor.Count(rule.Id);
        attempt.IsMatch = true;
        AddMask(attempt.MaskStart, attempt.MaskEnd);
        _matches?[(attempt.Rule, attempt.Start)] = new(rule.Id, (int)attempt.MaskStart, (int)attempt.MaskEnd);
    }

    /// <summary>
    /// Returns whether an older attempt makes this one redundant. Two attempts of a rule behave identically if they are in the same part
    /// with the same count, or if both have met the minimum of an open-ended part. Dropping duplicates bounds the number of attempts by the
    /// rules rather than by the text.
    /// </summary>
    private static bool IsRepeat(ReadOnlySpan<Attempt> older, in Attempt attempt, RedactionRule rule)
    {
        // An older attempt cannot replace one whose value still has to be checked.
        if (attempt.Part < 0 || (attempt.IsMatch && rule.IsBlock) || (rule.CheckValue is not null && !attempt.IsMatch))
            return false;
        var part = rule.Parts[attempt.Part];
        var isEnough = part.Max == RulePart.Open && (attempt.Count == Math.Max(1, part.Min) || rule.CheckValue is not null);
        if (attempt.Count > 1 && !isEnough)
            return false;
        foreach (var other in older)
            if (
                other.Rule == attempt.Rule
                && other.Part == attempt.Part
                && (isEnough ? other.Count >= attempt.Count : other.Count == attempt.Count)
                && !(other.IsMatch && rule.IsBlock)
                && (rule.CheckValue is null || other.IsMatch)
            )
                return true;
        return false;
    }

    /// <summary>Masks the next byte of a PEM block. Returns false when the block has ended.</summary>
    private bool InBlock(ref Attempt attempt, byte b, long position)
    {
        AddMask(position, position + 1);
        var end = "-----END "u8;
        if (attempt.EndMatched < end.Length)
        {
            attempt.EndMatched = b == end[attempt.EndMatched] ? attempt.EndMatched + 1
                : b != '-' ? 0
                : attempt.EndMatched == 5 ? 5 : 1;
            return position - attempt.Start < LongestBlock;
        }

        // Consume the rest of the END line: the label followed by five hyphens.
        attempt.EndMatched++;
        attempt.Count = b == '-' ? attempt.Count + 1 : 0;
        return attempt.Count < 5 && b is not ((byte)'\n' or (byte)'\r') && attempt.EndMatched < LongestHeading;
    }
}
