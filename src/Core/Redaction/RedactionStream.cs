using System.Buffers;
using Cavra.Actors.Redaction.Rules;
using Cavra.Actors.Redaction.Secrets;
using Cavra.Actors.Redaction.Settings;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks secrets in a stream of output bytes. Bytes that could still become part of a secret are held back, so the result does not depend
/// on how the input is split into chunks.
/// </summary>
public sealed partial class RedactionStream : IDisposable
{
    /// <summary>The number of earlier bytes that rules use to check the text before a word and the length of a line.</summary>
    internal const int ContextLength = 96;

    /// <summary>If the stream ends with at least this many leading bytes of a secret, they are masked.</summary>
    private const int MinSecretPrefixLength = 8;

    private readonly Redactor _redactor;
    private readonly RuleAnchorAutomaton _rules;
    private readonly PinnedByteBuffer _text = new(4096);
    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly List<(long Start, long End)> _masks = [];
    private readonly List<RuleMatchAttempt> _attempts = [];
    private readonly PercentEncodedSecretMatcher _decoded = new();
    private readonly PercentEncodedSecretMatcher.EncodedMatchHandler _onDecodedMatch;
    private SecretAutomaton? _secrets;
    private int _secretNode;

    /// <summary>
    /// The secret automaton's state if line breaks are not skipped, or -1 if it equals <see cref="_secretNode"/>. A break that wraps one secret
    /// may be a literal part of another.
    /// </summary>
    private int _unwrappedNode = -1;
    private int _ruleRow;
    private long _bufferOffset;
    private long _emittedTo;
    private long _maskedTo = -1;
    private long _lastValueEnd = -1;

    private readonly bool _isCounted;

    /// <summary>The individual rule matches. Non-null only during <see cref="FindRuleMatches"/>.</summary>
    private Dictionary<(int Rule, long Start), RedactionRuleMatch>? _matches;

    internal RedactionStream(Redactor redactor, bool isCounted = true) =>
        (_redactor, _rules, _onDecodedMatch, _isCounted) = (redactor, redactor.Rules.Table, MaskSecretRange, isCounted);

    /// <summary>The number of rule matches in progress.</summary>
    internal int AttemptCount => _attempts.Count;

    internal long HeldBytes => Length - _emittedTo;

    /// <summary>Whether any bytes are being held back.</summary>
    public bool IsHolding => HeldBytes > 0;

    /// <summary>The ID of the first credential whose value was found, or null if none was found.</summary>
    public string? FirstFoundCredentialId { get; private set; }

    /// <summary>Whether anything was masked.</summary>
    public bool HasMasked => _maskedTo >= 0;

    /// <summary>Whether the input so far ends inside a possible rule match, so that a new stream could miss the rest of a secret.</summary>
    public bool HasPendingMatch => _attempts.Count > 0 || _programGroups != 0 || _scanners.Values.Any(scanner => scanner.IsPending);

    private long Length => _bufferOffset + _text.Length;

    /// <summary>Appends bytes to the stream.</summary>
    /// <returns>The masked output that is safe to emit now, valid until the next call.</returns>
    public ReadOnlySpan<byte> Append(ReadOnlySpan<byte> bytes)
    {
        lock (_redactor.SyncRoot)
        {
            PrepareForInput();
            var start = _text.Length;
            _text.Append(bytes);
            ScanBuffer(start);
            return EmitMaskedOutput(FindHoldPosition(holdWeakPrefixes: true));
        }
    }

    /// <summary>
    /// Call when the input is idle. Releases bytes that were held only because they could start a token (<c>gh</c>, <c>eyJ</c>). The prefix
    /// of a registered secret and the body of a token stay held indefinitely.
    /// </summary>
    /// <returns>The masked output that is safe to emit now, valid until the next call.</returns>
    public ReadOnlySpan<byte> FlushOnIdle()
    {
        lock (_redactor.SyncRoot)
        {
            PrepareForInput();
            return EmitMaskedOutput(FindHoldPosition(holdWeakPrefixes: false));
        }
    }

    /// <summary>
    /// Releases all held bytes without ending the stream. A likely partial token is masked as if it were complete. Use this for chunks that
    /// are stored separately and were already redacted once.
    /// </summary>
    /// <returns>The remaining masked output, valid until the next call.</returns>
    public ReadOnlySpan<byte> FlushAll()
    {
        lock (_redactor.SyncRoot)
        {
            PrepareForInput();
            MatchPartialTokens();
            ResolveUndecidedAttempts();
            InspectPartialLine(shouldMask: true);
            return EmitMaskedOutput(Length);
        }
    }

    /// <summary>Ends the stream. A truncated secret is masked if enough of it is present to recognize it.</summary>
    /// <returns>The remaining masked output, valid until the next call.</returns>
    public ReadOnlySpan<byte> Complete()
    {
        lock (_redactor.SyncRoot)
        {
            PrepareForInput();
            MaskTrailingSecrets();
            return EmitMaskedOutput(Length);
        }
    }

    /// <summary>Returns the byte ranges of the secrets in a complete text without producing output.</summary>
    internal ImmutableArray<(int Start, int End)> FindSecretRanges(ReadOnlySpan<byte> text)
    {
        lock (_redactor.SyncRoot)
        {
            PrepareForInput();
            _text.Append(text);
            ScanBuffer(0);
            MaskTrailingSecrets();
            var ranges = ImmutableArray.CreateBuilder<(int Start, int End)>();
            foreach (var (start, end) in _masks)
            {
                if (ranges.Count > 0 && ranges[^1].End >= start) ranges[^1] = (ranges[^1].Start, Math.Max(ranges[^1].End, (int)end));
                else ranges.Add(((int)start, (int)end));
            }

            return ranges.ToImmutable();
        }
    }

    /// <summary>Returns each rule's matches in a whole text. Unlike <see cref="FindSecretRanges"/>, overlapping matches stay separate.</summary>
    internal IReadOnlyCollection<RedactionRuleMatch> FindRuleMatches(ReadOnlySpan<byte> text)
    {
        var matches = _matches = [];
        FindSecretRanges(text);
        _matches = null;
        return matches.Values;
    }

    /// <summary>Zeroes the buffered bytes.</summary>
    public void Dispose()
    {
        Reset();
        _text.Dispose();
    }

    internal void Reset()
    {
        _text.Clear();
        _output.ResetWrittenCount();
        _masks.Clear();
        _attempts.Clear();
        _scanners.Clear();
        _decoded.Deactivate();
        FirstFoundCredentialId = null;
        _programGroups = 0;
        _isInVariable = false;
        (_secrets, _secretNode, _unwrappedNode, _ruleRow, _bufferOffset, _emittedTo, _maskedTo, _lastValueEnd) = (null, 0, -1, 0, 0, 0, -1, -1);
    }

    private void MaskTrailingSecrets()
    {
        ResolveUndecidedAttempts();
        ScanLines(_text.Length, isComplete: true);
        var lastLineEnd = _bufferOffset + _text.Span.TrimEnd("\r\n"u8).Length;
        foreach (var node in (ReadOnlySpan<int>)[_secretNode, _unwrappedNode])
            if (node > 0 && _secrets!.GetNodeDepth(node) >= MinSecretPrefixLength)
                AddMaskedRange(_bufferOffset + _secrets.FindMatchStart(node, _text.Span, _text.Length), lastLineEnd);
        if (_decoded.MatchedLength >= MinSecretPrefixLength)
            AddMaskedRange(_decoded.GetPartialMatchStart(Length, includeLonePercent: true), Length);
    }

    private void PrepareForInput()
    {
        _output.ResetWrittenCount();
        var discardCount = (int)(Math.Min(_emittedTo, FindPendingLinePosition()) - _bufferOffset) - LineScanner.MaxLookBehind;
        if (discardCount > 0)
        {
            _text.RemoveFromStart(discardCount);
            _bufferOffset += discardCount;
        }

        var secrets = _redactor.GetOrBuildAutomaton();
        if (ReferenceEquals(secrets, _secrets))
            return;
        // The registered secrets changed, so rescan the held bytes with the new automaton.
        (_secrets, _secretNode, _unwrappedNode) = (secrets, 0, -1);
        _decoded.Deactivate();
        for (var index = (int)(_emittedTo - _bufferOffset); index < _text.Length; index++)
            AdvanceSecretMatching(index);
    }

    /// <summary>Returns the stream position from which bytes must be held back.</summary>
    private long FindHoldPosition(bool holdWeakPrefixes)
    {
        var holdFrom = Math.Min(_decoded.GetPartialMatchStart(Length, holdWeakPrefixes), FindKeyBodyHoldPosition(holdWeakPrefixes));
        foreach (var node in (ReadOnlySpan<int>)[_secretNode, _unwrappedNode])
            if (node > 0)
                holdFrom = Math.Min(holdFrom, _bufferOffset + _secrets!.FindMatchStart(node, _text.Span, _text.Length));
        foreach (var attempt in _attempts)
            if (!attempt.IsMatch)
                holdFrom = Math.Min(holdFrom, _rules.Rules[attempt.Rule].MaskFrom >= 0
                    ? attempt.MaskStart
                    : holdWeakPrefixes ? attempt.Start : attempt.AnchorEnd);
        if (holdWeakPrefixes)
            holdFrom = Math.Min(holdFrom, Length - _rules.GetHoldLength(_ruleRow));
        holdFrom = Math.Min(holdFrom, holdWeakPrefixes ? FindPendingLinePosition() : InspectPartialLine(shouldMask: false));
        return Math.Max(holdFrom, _emittedTo);
    }

    private void AddMaskedRange(long start, long end)
    {
        start = Math.Max(start, _emittedTo);
        if (end <= start)
            return;
        if (_masks.Count > 0 && _masks[^1] is var last && last.Start <= start && last.End >= start)
        {
            _masks[^1] = (last.Start, Math.Max(last.End, end));
            return;
        }

        var index = _masks.Count;
        while (index > 0 && _masks[index - 1].Start > start)
            index--;
        _masks.Insert(index, (start, end));
    }

    private ReadOnlySpan<byte> EmitMaskedOutput(long upTo)
    {
        if (_masks.Count == 0)
        {
            var plain = _text.Span[(int)(_emittedTo - _bufferOffset)..(int)(upTo - _bufferOffset)];
            _emittedTo = upTo;
            return plain;
        }

        var finished = 0;
        while (_emittedTo < upTo)
        {
            if (finished == _masks.Count || _masks[finished].Start > _emittedTo)
            {
                var next = finished == _masks.Count ? upTo : Math.Min(upTo, _masks[finished].Start);
                _output.Write(_text.Span[(int)(_emittedTo - _bufferOffset)..(int)(next - _bufferOffset)]);
                _emittedTo = next;
                continue;
            }

            var (start, end) = _masks[finished];
            // Adjacent ranges share a single mask.
            if (start > _maskedTo)
                _output.Write(Redactor.MaskBytes);
            _maskedTo = Math.Max(_maskedTo, end);
            _emittedTo = Math.Max(_emittedTo, Math.Min(end, upTo));
            if (end <= _emittedTo)
                finished++;
        }

        _masks.RemoveRange(0, finished);
        return _output.WrittenSpan;
    }
}
