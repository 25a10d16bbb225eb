using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cavra.Actors.Redaction;

public sealed partial class RedactionStream
{
    private void Scan(int from)
    {
        for (var at = from; at < _text.Length;)
        {
            if (_attempts.Count == 0)
                at += Run(_text.Span[at..]);
            if (at < _text.Length)
                Follow(at++);
        }

        // Catch up on the current command now, because emitted bytes are discarded before the next chunk.
        FollowCommand(_text.Length);
    }

    /// <summary>
    /// Fast path for plain text. Advances the secret and rule automata together, with one table lookup each per byte, until either needs
    /// the slow path.
    /// </summary>
    /// <returns>The number of bytes skipped.</returns>
    private int Run(ReadOnlySpan<byte> text)
    {
        var secretRow = _secrets!.Row(_node);
        if (secretRow < 0 || _unwrapped >= 0 || _decoded.IsOpen)
            return 0;
        ref var bytes = ref MemoryMarshal.GetReference(text);
        ref var secretTable = ref MemoryMarshal.GetArrayDataReference(_secrets.Table);
        ref var secretClasses = ref MemoryMarshal.GetArrayDataReference(_secrets.Classes);
        ref var ruleTable = ref MemoryMarshal.GetArrayDataReference(_rules.Next);
        ref var ruleClasses = ref MemoryMarshal.GetArrayDataReference(_rules.Classes);
        var ruleRow = _row;
        nint at = 0;
        for (nint length = text.Length; at < length; at++)
        {
            nint b = Unsafe.Add(ref bytes, at);
            // Use unsigned offsets to keep sign extension out of the dependency chain between states.
            var nextSecret = Unsafe.Add(ref secretTable, (nuint)(uint)(secretRow + Unsafe.Add(ref secretClasses, b)));
            var nextRule = Unsafe.Add(ref ruleTable, (nuint)(uint)(ruleRow + Unsafe.Add(ref ruleClasses, b)));
            if ((nextSecret | nextRule) < 0)
                break;
            (secretRow, ruleRow) = (nextSecret, nextRule);
        }

        (_node, _row) = (_secrets.Node(secretRow), ruleRow);
        return (int)at;
    }

    /// <summary>Slow path. Feeds one byte to the active attempts and both automata, and starts any rule whose anchor ends there.</summary>
    private void Follow(int at)
    {
        var b = _text.Span[at];
        FollowAttempts(b, _origin + at);
        FollowSecrets(at);
        var row = _rules.Next[_row + _rules.Classes[b]];
        _row = row < 0 ? ~row : row;
        if (row >= 0)
            return;
        var begun = _rules.Begun(_row).AsSpan();
        // Program-specific rules are sorted last, so the loop can stop at the first one when no command is active.
        if (_programs != 0)
            FollowCommand(at + 1);
        foreach (ref readonly var rule in begun)
        {
            if (rule.Within != 0 && _programs == 0)
                return;
            if (rule.Within == 0 || (rule.Within & _programs) != 0)
                Try(rule.Rule, rule.Length, at + 1);
        }
    }

    private void FollowSecrets(int at)
    {
        var b = _text.Span[at];
        var isBreak = b is (byte)'\n' or (byte)'\r';
        if (b == '%' && !_decoded.IsOpen && !_secrets!.IsEmpty)
            _decoded.Open(_secrets, _node, _text.Span, at, _origin);
        var next = _secrets!.Step(_node, b, isBreak && _node != 0 && IsWrapped(_secrets.Depth(_node), at));
        var isPassedOver = isBreak && next == _node;
        if (isPassedOver || _unwrapped >= 0)
            _unwrapped = _secrets.Step(_unwrapped >= 0 ? _unwrapped : _node, b, isWrapped: false);
        // Drop the second state when it is at the root or equals the main state, because it can no longer find anything extra.
        if (_unwrapped == 0 || _unwrapped == next)
            _unwrapped = -1;
        _node = next;
        if (_unwrapped > 0)
            MaskFound(_unwrapped, at);
        if (!isPassedOver)
            MaskFound(next, at);
        if (_decoded.IsOpen)
            _decoded.Follow(b, _origin + at, isBreak && _decoded.Depth > 0 && IsWrapped(_decoded.Depth, at), next, _mask);
    }

    private void MaskFound(int node, int at)
    {
        if (_secrets!.Output(node) is not (> 0 and var found))
            return;
        MaskFound(found, _origin + _secrets.Start(found, _text.Span, at + 1), _origin + at + 1);
    }

    private void MaskFound(int found, long start, long end)
    {
        FoundValue ??= _redactor.IdOf(_secrets!.Owner(found));
        // Count adjacent fragments of a long value, and its overlapping encoded forms, as one hit.
        if (start > _lastValueEnd && _isCounted)
            _redactor.CountValue(_secrets!.Owner(found));
        _lastValueEnd = end;
        AddMask(start, end);
    }

    /// <summary>
    /// Returns whether a line break may have been inserted into a secret by wrapping. This is assumed if enough of the secret precedes the
    /// break, or if the line has a width used by base64, openssl, xxd, mail or terminals.
    /// </summary>
    /// <param name="seen">The number of bytes of the secret matched before the break.</param>
    /// <param name="at">The index of the line break.</param>
    private bool IsWrapped(int seen, int at)
    {
        if (seen >= SurePrefix)
            return true;
        var before = _text.Span[Math.Max(0, at - Context)..at];
        var line = before.LastIndexOf((byte)'\n') + 1;
        if (line == 0 && (_origin > 0 || at > Context))
            return false;
        var width = before.Length - line;
        if (width > 0 && before[^1] == (byte)'\r')
            width--;
        return width is 60 or 64 or 70 or 72 or 76 or 80;
    }
}
