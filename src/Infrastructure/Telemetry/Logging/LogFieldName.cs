using System.Collections.Concurrent;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>The name of a Serilog property in a log record.</summary>
/// <param name="Text">The name in snake case.</param>
/// <param name="IsSecret">Whether the name indicates that the value is a secret.</param>
internal sealed record LogFieldName(string Text, bool IsSecret)
{
    private const int MaxCachedNames = 4096;
    private static readonly ConcurrentDictionary<string, LogFieldName> Cache = new(StringComparer.Ordinal);

    private static readonly string[] SecretSuffixes =
        ["password", "passphrase", "secret", "token", "api_key", "private_key", "authorization", "connection_string"];

    internal static LogFieldName FromPropertyName(string property) => Cache.TryGetValue(property, out var name) ? name : CreateAndCache(property);

    private static LogFieldName CreateAndCache(string property)
    {
        var text = JsonNamingPolicy.SnakeCaseLower.ConvertName(property);
        // Libraries use names such as {Message}, and many JSON readers reject an object with a duplicate member.
        var name = new LogFieldName(
            text is "timestamp" or "level" or "message" or "exception" ? "given_" + text : text,
            SecretSuffixes.Any(suffix => text.EndsWith(suffix, StringComparison.Ordinal)));
        if (Cache.Count < MaxCachedNames) Cache[property] = name;
        return name;
    }

    /// <summary>Formats an enum value in snake case, as it appears in events.</summary>
    internal static string FormatEnumValue(Enum value) => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());
}
