namespace Cavra.Actors.Redaction.Settings;

/// <summary>Masks the values of settings whose names indicate a secret, also when the value is on a later line.</summary>
internal sealed class SettingScanner(Action<long, long> mask) : LineScanner(mask)
{
    internal const string Anchors = SettingNameClassifier.Anchors + "|value";

    private const int MaxLineBreakLength = 2;
    private const string EscapedTextStart = "<![CDATA[";

    private long _inspectedTo;
    private int _blockColumn;
    private bool _isInElement;
    private PairName _pair = new(Secrecy.None, 0, 0);

    protected override LineValue Inspect(ScannedLine line)
    {
        if (line.AnchorEnd == 0) return _isInElement ? InspectElementLine(line) : InspectBlockLine(line);
        if (line.Position + line.AnchorEnd <= _inspectedTo) return default;
        var setting = new SettingSyntax(line);
        var isPairValue = setting.Name is "value" or "Value" or "ParameterValue";
        var secrecy = isPairValue ? GetPairSecrecy(line, setting) : SettingNameClassifier.Classify(setting.Name);
        if (!line.IsPartial) _inspectedTo = line.Position + setting.NameEnd;
        if (secrecy == Secrecy.None) return default;

        // In a diff, the new value follows the old one.
        var isOldValue = isPairValue && line.Text is ['-', ..];
        if (!line.IsPartial && (isOldValue || setting.IsPairName))
            _pair = new(secrecy, _inspectedTo, line.Position + line.Text.Length);
        if (!line.IsPartial && secrecy == Secrecy.Certain && (setting.StartsBlock || setting.StartsElement))
        {
            _blockColumn = setting.Column;
            _isInElement = setting.StartsElement;
            ContinueSection(line);
        }

        return setting.FindValue(secrecy);
    }

    /// <summary>A value belongs to a name on the same or the previous line, unless another entry starts between them.</summary>
    private Secrecy GetPairSecrecy(ScannedLine line, SettingSyntax setting)
    {
        if (line.Position > _pair.LineEnd + MaxLineBreakLength) return Secrecy.None;
        if (line.Position > _pair.End)
            return SettingSyntax.IsLinePrefix(line.Text[..setting.NameStart]) ? _pair.Secrecy : Secrecy.None;
        var gap = line.Text[Math.Min(setting.NameStart, (int)(_pair.End - line.Position))..setting.NameStart];
        var hasOtherEntry = gap.ContainsAny('{', '}') || gap.Contains("value", StringComparison.OrdinalIgnoreCase);
        return hasOtherEntry ? Secrecy.None : _pair.Secrecy;
    }

    private LineValue InspectElementLine(ScannedLine line)
    {
        var prefix = line.Text[..Math.Min(_blockColumn, line.Text.Length)];
        var value = line.Text[(SettingSyntax.IsLinePrefix(prefix) ? prefix.Length : 0)..].TrimStart();
        var isEscaped = value.StartsWith(EscapedTextStart, StringComparison.Ordinal);
        if (isEscaped) value = value[EscapedTextStart.Length..];
        var start = line.Text.Length - value.Length;
        if (value.IndexOf(isEscaped ? "]]>" : "<", StringComparison.Ordinal) is var end and >= 0) value = value[..end];
        value = value.TrimEnd();
        // A usage text describes its <password> argument in a sentence.
        var isSecret = !value.Contains(' ') && SettingValueClassifier.IsSecret(value, Secrecy.Certain);
        return new(start, start + value.Length, '<', isSecret);
    }

    private LineValue InspectBlockLine(ScannedLine line)
    {
        var column = Math.Min(_blockColumn, line.Text.Length);
        var indentation = line.Text[column..].IndexOfAnyExcept(' ');
        if (indentation == 0 || !SettingSyntax.IsLinePrefix(line.Text[..column])) return default;
        var isBlank = indentation < 0;
        // A line that ends before the block's column can be a key of an outer map.
        if (isBlank && column < _blockColumn && !line.Text.IsWhiteSpace()) return default;
        ContinueSection(line);
        return isBlank ? default : new(column + indentation, line.Text.Length);
    }

    private sealed record PairName(Secrecy Secrecy, long End, long LineEnd);
}
