using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Tokens;

/// <summary>Parses durations in the API's formats: <c>90s</c>, <c>10m</c>, <c>1h30m</c> or <c>00:10:00</c>, with an optional sign.</summary>
internal static partial class CliDurationParser
{
    internal static bool TryParse(string text, out TimeSpan duration)
    {
        duration = default;
        var negative = text.StartsWith('-');
        var body = text.TrimStart('-', '+');
        if (text.Length - body.Length > 1 || body.Length == 0) return false;
        if (body.Contains(':', StringComparison.Ordinal))
        {
            if (!TimeSpan.TryParse(body, CultureInfo.InvariantCulture, out duration)) return false;
        }
        else
        {
            var match = DurationRegex().Match(body);
            if (!match.Success) return false;
            var seconds = GetUnitValue(match, "d") * 86_400 + GetUnitValue(match, "h") * 3600 + GetUnitValue(match, "m") * 60
                + GetUnitValue(match, "s");
            // Limit durations to 100 years, because other software may not be able to read larger token timestamps.
            if (seconds > 36_525d * 86_400) return false;
            duration = TimeSpan.FromSeconds(seconds);
        }
        if (negative) duration = -duration;
        return true;
    }

    private static double GetUnitValue(Match match, string unit) =>
        match.Groups[unit] is { Success: true } group ? double.Parse(group.ValueSpan, CultureInfo.InvariantCulture) : 0;

    [GeneratedRegex(
        @"^(?=\d)(?:(?<d>\d{1,6})d)?(?:(?<h>\d{1,7})h)?(?:(?<m>\d{1,9})m)?(?:(?<s>\d{1,11}(?:\.\d{1,3})?)s)?$",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DurationRegex();
}
