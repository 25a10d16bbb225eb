using Cavra.Actors.Redaction.Rules;
using Cavra.Actors.Redaction.Settings;

namespace Cavra.Actors.Redaction;

/// <summary>Connects the stream to its line scanners, which are created at their first anchor.</summary>
public sealed partial class RedactionStream
{
    private readonly Dictionary<LineScannerKind, LineScanner> _scanners = [];

    private void AddLineAnchor(LineScannerKind kind, int end)
    {
        if (!_scanners.TryGetValue(kind, out var scanner))
        {
            scanner = kind == LineScannerKind.Settings ? new SettingScanner(MaskSetting) : new CredentialLineScanner(MaskSetting);
            _scanners.Add(kind, scanner);
        }

        // All scanners keep up with the rules, so that masks are added nearly in order.
        ScanLines(end, isComplete: false);
        scanner.AddAnchor(_bufferOffset + end);
    }

    private void ScanLines(int end, bool isComplete)
    {
        foreach (var scanner in _scanners.Values)
            scanner.Scan(_text.Span[..end], _bufferOffset, isComplete);
    }

    private long FindPendingLinePosition()
    {
        var position = Length;
        foreach (var scanner in _scanners.Values)
            position = Math.Min(position, scanner.PendingPosition);
        return position;
    }

    private long InspectPartialLine(bool shouldMask)
    {
        var position = Length;
        foreach (var scanner in _scanners.Values)
            position = Math.Min(position, scanner.InspectPartialLine(_text.Span, _bufferOffset, shouldMask));
        return position;
    }

    private void MaskSetting(long start, long end)
    {
        var previous = _masks.FindLastIndex(mask => mask.Start < end);
        var isAlreadyMasked = start <= _maskedTo || (previous >= 0 && _masks[previous].End >= start);
        if (_isCounted && !isAlreadyMasked)
            _redactor.RecordRuleMatch(SettingRedactionRules.Id);
        AddMaskedRange(start, end);
    }
}
