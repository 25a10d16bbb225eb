using System.CommandLine;
using Cavra.Actors.Cli.Tokens;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>Handles account and token lifetimes, which are entered as a duration and sent as an expiry time.</summary>
internal static class LifetimeOptionHelper
{
    /// <summary>Creates a command-line option that accepts a duration.</summary>
    internal static Option<TimeSpan?> CreateDurationOption(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "DURATION",
        CustomParser = result =>
        {
            if (CliDurationParser.TryParse(result.Tokens[0].Value, out var duration) && duration >= TimeSpan.Zero)
                return duration;
            result.AddError($"'{result.Tokens[0].Value}' is not a valid duration. Use a value such as 90d, 12h or 30m.");
            return null;
        },
    };

    /// <summary>Returns when something with this lifetime expires, or null if no lifetime was specified.</summary>
    internal static string? FormatExpiry(CliContext context, TimeSpan? lifetime) =>
        lifetime is { } duration ? WireTimeFormatter.FormatTimestamp(context.Time.GetUtcNow() + duration) : null;
}
