using System.CommandLine;
using Cavra.Actors.Cli.Tokens;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>How long accounts and tokens last: given as a duration, sent as a time.</summary>
internal static class LifeTime
{
    /// <summary>An option that takes a duration.</summary>
    internal static Option<TimeSpan?> Option(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "DURATION",
        CustomParser = result =>
        {
            if (DurationText.TryParse(result.Tokens[0].Value, out var duration) && duration >= TimeSpan.Zero) return duration;
            result.AddError($"'{result.Tokens[0].Value}' is not a valid duration. Use a value such as 90d, 12h or 30m.");
            return null;
        },
    };

    /// <summary>Writes the end, if a duration was given.</summary>
    internal static void Write(Utf8JsonWriter json, CliContext context, TimeSpan? duration)
    {
        if (duration is { } given) json.WriteString("expires_at", context.Time.GetUtcNow() + given);
    }
}
