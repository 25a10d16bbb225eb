using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cavra.Actors.Redaction;

public sealed partial class RedactionStream
{
    private void ScanBuffer(int start)
    {
        for (var index = start; index < _text.Length;)
        {
            if (_attempts.Count == 0)
                index += SkipPlainText(_text.Span[index..]);
            if (index < _text.Length)
                ProcessByte(index++);
        }

        // Catch up on the current command now, because emitted bytes are discarded before the next chunk.
        ScanForCommandEnd(_text.Length);
        ScanLines(_text.Length, isComplete: false);
        if (_redactor.HasSecretVariables)
            MaskVariables(start);
        if (_redactor.IsMaskingEverything)
        {
            FirstFoundCredentialId ??= _redactor.GetCredentialId(int.MaxValue);
            AddMaskedRange(_emittedTo, Length);
        }
    }

    /// <summary>
    /// Fast path for plain text. Advances the secret and rule automata together, with one table lookup each per byte, until either needs
    /// the slow path.
    /// </summary>
    /// <returns>The number of bytes skipped.</returns>
    private int SkipPlainText(ReadOnlySpan<byte> text)
    {
        var secretRow = _secrets!.GetTableRow(_secretNode);
        if (secretRow < 0 || _unwrappedNode >= 0 || _decoded.IsActive)
            return 0;
        ref var bytes = ref MemoryMarshal.GetReference(text);
        ref var secretTable = ref MemoryMarshal.GetArrayDataReference(_secrets.Transitions);
        ref var secretClasses = ref MemoryMarshal.GetArrayDataReference(_secrets.ByteClasses);
        ref var ruleTable = ref MemoryMarshal.GetArrayDataReference(_rules.Transitions);
        ref var ruleClasses = ref MemoryMarshal.GetArrayDataReference(_rules.ByteClasses);
        var ruleRow = _ruleRow;
        nint index = 0;
        for (nint length = text.Length; index < length; index++)
        {
            nint b = Unsafe.Add(ref bytes, index);
            // Use unsigned offsets to keep sign extension out of the dependency chain between states.
            var nextSecret = Unsafe.Add(ref secretTable, (nuint)(uint)(secretRow + Unsafe.Add(ref secretClasses, b)));
            var nextRule = Unsafe.Add(ref ruleTable, (nuint)(uint)(ruleRow + Unsafe.Add(ref ruleClasses, b)));
            if ((nextSecret | nextRule) < 0)
                break;
            (secretRow, ruleRow) = (nextSecret, nextRule);
        }

        (_secretNode, _ruleRow) = (_secrets.GetNodeForRow(secretRow), ruleRow);
        return (int)index;
    }

    /// <summary>Slow path. Feeds one byte to the active attempts and both automata, and starts any rule whose anchor ends there.</summary>
    private void ProcessByte(int index)
    {
        var b = _text.Span[index];
        AdvanceAttempts(b, _bufferOffset + index);
        AdvanceSecretMatching(index);
        var row = _rules.Transitions[_ruleRow + _rules.ByteClasses[b]];
        _ruleRow = row < 0 ? ~row : row;
        if (row >= 0)
            return;
        var startedRules = _rules.GetRulesStartingAt(_ruleRow).AsSpan();
        // Program-specific rules are sorted last, so the loop can stop at the first one when no command is active.
        if (_programGroups != 0)
            ScanForCommandEnd(index + 1);
        foreach (ref readonly var rule in startedRules)
        {
            if (rule.Within != 0 && _programGroups == 0)
                return;
            if (rule.Within == 0 || (rule.Within & _programGroups) != 0)
                StartRuleMatch(rule.Rule, rule.Length, index + 1);
        }
    }

    private void AdvanceSecretMatching(int index)
    {
        var b = _text.Span[index];
        var isBreak = b is (byte)'\n' or (byte)'\r';
        if (b == '%' && !_decoded.IsActive && !_secrets!.IsEmpty)
            _decoded.ActivateFromState(_secrets, _secretNode, _text.Span, index, _bufferOffset);
        var next = _secrets!.GetNextState(_secretNode, b, isBreak && _secretNode != 0 && IsLineWrap(_secrets.GetNodeDepth(_secretNode), index));
        var isBreakSkipped = isBreak && next == _secretNode;
        if (isBreakSkipped || _unwrappedNode >= 0)
            _unwrappedNode = _secrets.GetNextState(_unwrappedNode >= 0 ? _unwrappedNode : _secretNode, b, isWrapped: false);
        // Drop the second state when it is at the root or equals the main state, because it can no longer find anything extra.
        if (_unwrappedNode == 0 || _unwrappedNode == next)
            _unwrappedNode = -1;
        _secretNode = next;
        if (_unwrappedNode > 0)
            MaskSecretAtNode(_unwrappedNode, index);
        if (!isBreakSkipped)
            MaskSecretAtNode(next, index);
        if (_decoded.IsActive)
            _decoded.ProcessByte(
                b, _bufferOffset + index, isBreak && _decoded.MatchedLength > 0 && IsLineWrap(_decoded.MatchedLength, index), next, _onDecodedMatch);
    }

    private void MaskSecretAtNode(int node, int index)
    {
        if (_secrets!.GetLongestMatchNode(node) is not (> 0 and var outputNode))
            return;
        MaskSecretRange(outputNode, _bufferOffset + _secrets.FindMatchStart(outputNode, _text.Span, index + 1), _bufferOffset + index + 1);
    }

    private void MaskSecretRange(int outputNode, long start, long end)
    {
        FirstFoundCredentialId ??= _redactor.GetCredentialId(_secrets!.GetSecretIndex(outputNode));
        // Count adjacent fragments of a long value, and its overlapping encoded forms, as one hit.
        if (start > _lastValueEnd && _isCounted)
            _redactor.RecordSecretMatch(_secrets!.GetSecretIndex(outputNode));
        _lastValueEnd = end;
        AddMaskedRange(start, end);
    }

    /// <summary>
    /// Returns whether a line break may have been inserted into a secret by wrapping. This is assumed if enough of the secret precedes the
    /// break, or if the line has a width used by base64, openssl, xxd, mail or terminals.
    /// </summary>
    /// <param name="matchedLength">The number of bytes of the secret matched before the break.</param>
    /// <param name="index">The index of the line break.</param>
    private bool IsLineWrap(int matchedLength, int index)
    {
        if (matchedLength >= MinSecretPrefixLength)
            return true;
        var before = _text.Span[Math.Max(0, index - ContextLength)..index];
        var lineStart = before.LastIndexOf((byte)'\n') + 1;
        if (lineStart == 0 && (_bufferOffset > 0 || index > ContextLength))
            return false;
        var width = before.Length - lineStart;
        if (width > 0 && before[^1] == (byte)'\r')
            width--;
        return width is 60 or 64 or 70 or 72 or 76 or 80;
    }
}
