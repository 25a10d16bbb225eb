using System.Buffers;
using Cavra.Actors.Redaction.Rules;
using Cavra.Actors.Redaction.Secrets;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks secrets in a stream of output bytes. Bytes that could still become part of a secret are held back, so the result does not depend
/// on how the input is split into chunks.
/// </summary>
public sealed partial class RedactionStream : IDisposable
{
    /// <summary>The number of emitted bytes that are retained, to check the text before a word and the length of a line.</summary>
    internal const int Context = 96;

    /// <summary>If the stream ends with at least this many leading bytes of a secret, they are masked.</summary>
    private const int SurePrefix = 8;

    private readonly Redactor _redactor;
    private readonly RuleTable _rules;
    private readonly PinnedBytes _text = new(4096);
    private readonly ArrayBufferWriter<byte> _shown = new();
    private readonly List<(long Start, long End)> _masks = [];
    private readonly List<Attempt> _attempts = [];
    private readonly DecodedView _decoded = new();
    private readonly DecodedView.Sink _mask;
    private SecretAutomaton? _secrets;
    private int _node;

    /// <summary>
    /// The secret automaton's state if line breaks are not skipped, or -1 if it equals <see cref="_node"/>. A break that wraps one secret
    /// may be a literal part of another.
    /// </summary>
    private int _unwrapped = -1;
    private int _row;
    private long _origin;
    private long _emitted;
    private long _maskedTo = -1;
    private long _lastValueEnd = -1;

    private readonly bool _isCounted;

    /// <summary>The individual rule matches. Non-null only during <see cref="FindMatches"/>.</summary>
    private Dictionary<(int Rule, long Start), RuleMatch>? _matches;

    internal RedactionStream(Redactor redactor, bool isCounted = true) =>
        (_redactor, _rules, _mask, _isCounted) = (redactor, redactor.Rules.Table, MaskFound, isCounted);

    /// <summary>The number of rule matches in progress.</summary>
    internal int Attempts => _attempts.Count;

    internal long HeldBytes => Length - _emitted;

    /// <summary>Whether any bytes are being held back.</summary>
    public bool IsHolding => HeldBytes > 0;

    /// <summary>The ID of the first credential whose value was found, or null if none was found.</summary>
    public string? FoundValue { get; private set; }

    /// <summary>Whether anything was masked.</summary>
    public bool HasMasked => _maskedTo >= 0;

    private long Length => _origin + _text.Length;

    /// <summary>Appends bytes to the stream.</summary>
    /// <returns>The masked output that is safe to emit now, valid until the next call.</returns>
    public ReadOnlySpan<byte> Push(ReadOnlySpan<byte> bytes)
    {
        lock (_redactor.Gate)
        {
            Begin();
            var from = _text.Length;
            _text.Add(bytes);
            Scan(from);
            return Emit(Held(isPatient: true));
        }
    }

    /// <summary>
    /// Call when the input is idle. Releases bytes that were held only because they could start a token (<c>gh</c>, <c>eyJ</c>). The prefix
    /// of a registered secret and the body of a token stay held indefinitely.
    /// </summary>
    /// <returns>The masked output that is safe to emit now, valid until the next call.</returns>
    public ReadOnlySpan<byte> Idle()
    {
        lock (_redactor.Gate)
        {
            Begin();
            return Emit(Held(isPatient: false));
        }
    }

    /// <summary>
    /// Releases all held bytes without ending the stream. A likely partial token is masked as if it were complete. Use this for chunks that
    /// are stored separately and were already redacted once.
    /// </summary>
    /// <returns>The remaining masked output, valid until the next call.</returns>
    public ReadOnlySpan<byte> Cut()
    {
        lock (_redactor.Gate)
        {
            Begin();
            MatchLikely();
            Decide();
            return Emit(Length);
        }
    }

    /// <summary>Ends the stream. A truncated secret is masked if enough of it is present to recognize it.</summary>
    /// <returns>The remaining masked output, valid until the next call.</returns>
    public ReadOnlySpan<byte> End()
    {
        lock (_redactor.Gate)
        {
            Begin();
            Finish();
            return Emit(Length);
        }
    }

    /// <summary>Returns the byte ranges of the secrets in a complete text without producing output.</summary>
    internal ImmutableArray<(int Start, int End)> Find(ReadOnlySpan<byte> text)
    {
        lock (_redactor.Gate)
        {
            Begin();
            _text.Add(text);
            Scan(0);
            Finish();
            var found = ImmutableArray.CreateBuilder<(int Start, int End)>();
            foreach (var (start, end) in _masks)
            {
                if (found.Count > 0 && found[^1].End >= start) found[^1] = (found[^1].Start, Math.Max(found[^1].End, (int)end));
                else found.Add(((int)start, (int)end));
            }

            return found.ToImmutable();
        }
    }

    /// <summary>Returns each rule's matches in a whole text. Unlike <see cref="Find"/>, overlapping matches stay separate.</summary>
    internal IReadOnlyCollection<RuleMatch> FindMatches(ReadOnlySpan<byte> text)
    {
        var matches = _matches = [];
        Find(text);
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
        _shown.ResetWrittenCount();
        _masks.Clear();
        _attempts.Clear();
        _decoded.Close();
        FoundValue = null;
        _programs = 0;
        (_secrets, _node, _unwrapped, _row, _origin, _emitted, _maskedTo, _lastValueEnd) = (null, 0, -1, 0, 0, 0, -1, -1);
    }

    private void Finish()
    {
        Decide();
        foreach (var node in (ReadOnlySpan<int>)[_node, _unwrapped])
            if (node > 0 && _secrets!.Depth(node) >= SurePrefix)
                AddMask(_origin + _secrets.Start(node, _text.Span, _text.Length), Length);
        if (_decoded.Depth >= SurePrefix)
            AddMask(_decoded.Start(Length, isPatient: true), Length);
    }

    private void Begin()
    {
        _shown.ResetWrittenCount();
        var past = (int)(_emitted - _origin) - Context;
        if (past > 0)
        {
            _text.Drop(past);
            _origin += past;
        }

        var secrets = _redactor.Automaton();
        if (ReferenceEquals(secrets, _secrets))
            return;
        // The registered secrets changed, so rescan the held bytes with the new automaton.
        (_secrets, _node, _unwrapped) = (secrets, 0, -1);
        _decoded.Close();
        for (var at = (int)(_emitted - _origin); at < _text.Length; at++)
            FollowSecrets(at);
    }

    /// <summary>Returns the stream position from which bytes must be held back.</summary>
    private long Held(bool isPatient)
    {
        var held = Math.Min(_decoded.Start(Length, isPatient), GetHeldKeyBody(isPatient));
        foreach (var node in (ReadOnlySpan<int>)[_node, _unwrapped])
            if (node > 0)
                held = Math.Min(held, _origin + _secrets!.Start(node, _text.Span, _text.Length));
        foreach (var attempt in _attempts)
            if (!attempt.IsMatch)
                held = Math.Min(held, _rules.Rules[attempt.Rule].MaskFrom >= 0 ? attempt.MaskStart : isPatient ? attempt.Start : attempt.Body);
        if (isPatient)
            held = Math.Min(held, Length - _rules.Held(_row));
        return Math.Max(held, _emitted);
    }

    private void AddMask(long start, long end)
    {
        start = Math.Max(start, _emitted);
        if (end <= start)
            return;
        if (_masks.Count > 0 && _masks[^1] is var last && last.Start <= start && last.End >= start)
        {
            _masks[^1] = (last.Start, Math.Max(last.End, end));
            return;
        }

        var at = _masks.Count;
        while (at > 0 && _masks[at - 1].Start > start)
            at--;
        _masks.Insert(at, (start, end));
    }

    private ReadOnlySpan<byte> Emit(long upTo)
    {
        if (_masks.Count == 0)
        {
            var plain = _text.Span[(int)(_emitted - _origin)..(int)(upTo - _origin)];
            _emitted = upTo;
            return plain;
        }

        while (_emitted < upTo)
        {
            if (_masks.Count == 0 || _masks[0].Start > _emitted)
            {
                var next = _masks.Count == 0 ? upTo : Math.Min(upTo, _masks[0].Start);
                _shown.Write(_text.Span[(int)(_emitted - _origin)..(int)(next - _origin)]);
                _emitted = next;
                continue;
            }

            var (start, end) = _masks[0];
            // Adjacent ranges share a single mask.
            if (start > _maskedTo)
                _shown.Write(Redactor.Mask);
            _maskedTo = Math.Max(_maskedTo, end);
            _emitted = Math.Max(_emitted, Math.Min(end, upTo));
            if (end <= _emitted)
                _masks.RemoveAt(0);
        }

        return _shown.WrittenSpan;
    }
}
