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

        // What is shown is forgotten before the next piece.
        FollowCommand(_text.Length);
    }

    /// <summary>Passes over plain text: both automata side by side, one table look-up each, until one of them has something to say.</summary>
    /// <returns>Bytes passed.</returns>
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
            // Unsigned, so that no sign extension stands in the chain from one state to the next.
            var nextSecret = Unsafe.Add(ref secretTable, (nuint)(uint)(secretRow + Unsafe.Add(ref secretClasses, b)));
            var nextRule = Unsafe.Add(ref ruleTable, (nuint)(uint)(ruleRow + Unsafe.Add(ref ruleClasses, b)));
            if ((nextSecret | nextRule) < 0)
                break;
            (secretRow, ruleRow) = (nextSecret, nextRule);
        }

        (_node, _row) = (_secrets.Node(secretRow), ruleRow);
        return (int)at;
    }

    /// <summary>One byte, with everything that may come of it.</summary>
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
        // Those that hold only for some programs stand last.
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
        // At the root, or where both ways meet, the other state sees all that this one would.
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
        // Pieces of one long value, and its forms within each other, are one hit.
        if (start > _lastValueEnd && _isCounted)
            _redactor.CountValue(_secrets!.Owner(found));
        _lastValueEnd = end;
        AddMask(start, end);
    }

    /// <summary>
    /// Whether a line break may have been put into a value: enough of one stands before it, or the line is as long as those of base64, openssl, xxd,
    /// mail and terminals.
    /// </summary>
    /// <param name="seen">How much of a value stands before it.</param>
    /// <param name="at">Where it stands.</param>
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
