using System.CommandLine;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Parses a command-line time, given as a date, a timestamp or an age such as <c>30d</c>.</summary>
internal static class TimeArgumentParser
{
    internal const string AcceptedFormats =
        "a date such as 2026-11-01 (00:00 UTC), a timestamp such as 2026-11-01T08:00:00+01:00, or an age such as 30d";

    /// <summary>Creates an option that accepts a date, a timestamp or an age.</summary>
    internal static Option<DateTimeOffset?> CreateOption(CliContext context, string name, string description) => new(name)
    {
        Description = $"{description}. Accepts {AcceptedFormats}.",
        HelpName = "TIME",
        CustomParser = result =>
        {
            if (TryParse(result.Tokens[0].Value, context.Time.GetUtcNow(), out var time))
                return time;
            result.AddError($"'{result.Tokens[0].Value}' is not a valid time for {name}. Use {AcceptedFormats}.");
            return null;
        },
    };

    internal static bool TryParse(string text, DateTimeOffset now, out DateTimeOffset time)
    {
        if (DurationFormat.TryParse(text, out var ago))
        {
            time = now - ago;
            return true;
        }

        // Accept only ISO dates, because a date such as 11/01/2026 is ambiguous.
        time = default;
        const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        return text.Length >= "2026-11-01".Length && text[4] == '-' && text[7] == '-' && text[..4].All(char.IsAsciiDigit)
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, Utc, out time);
    }
}
