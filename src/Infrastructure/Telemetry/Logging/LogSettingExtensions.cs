using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>Reads and validates the values of the <c>Serilog</c> section. Errors never repeat a value that can contain a secret.</summary>
internal static class LogSettingExtensions
{
    internal static InvalidDataException CreateError(this IConfigurationSection setting, string problem) => new($"{setting.Path} {problem}");

    internal static void EnsureOnlyKnownKeys(this IConfigurationSection section, params string[] knownKeys)
    {
        if (section.GetChildren().FirstOrDefault(child => !knownKeys.Contains(child.Key, StringComparer.OrdinalIgnoreCase)) is { } unknown)
            throw unknown.CreateError($"is not a supported setting. Use one of: {string.Join(", ", knownKeys)}.");
    }

    internal static IEnumerable<IConfigurationSection> ReadChildren(this IConfigurationSection section) =>
        string.IsNullOrEmpty(section.Value) ? section.GetChildren() : throw section.CreateError("must be an object or a list, not a single value.");

    /// <summary>Returns null if the setting is absent or empty.</summary>
    internal static string? ReadText(this IConfigurationSection setting) =>
        setting.GetChildren().Any() ? throw setting.CreateError("must be a single value, not an object or a list.")
        : string.IsNullOrWhiteSpace(setting.Value) ? null
        : setting.Value;

    internal static string ReadRequiredText(this IConfigurationSection setting) =>
        setting.ReadText()?.Trim() ?? throw setting.CreateError("is required.");

    internal static ImmutableArray<KeyValuePair<string, string>> ReadKeyValuePairs(this IConfigurationSection section) =>
        [.. section.ReadChildren().Select(child => KeyValuePair.Create(child.Key, child.ReadRequiredText()))];

    internal static long? ReadNumber(this IConfigurationSection setting, long min, long max) =>
        setting.ReadText() is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max ? number
        : throw setting.CreateError($"must be a whole number from {min} to {max}, not '{text}'.");

    internal static bool? ReadBoolean(this IConfigurationSection setting) =>
        setting.ReadText() is not { } text ? null
        : bool.TryParse(text, out var flag) ? flag
        : throw setting.CreateError($"must be true or false, not '{text}'.");

    internal static T? ReadEnum<T>(this IConfigurationSection setting)
        where T : struct, Enum =>
        setting.ReadText() is not { } text ? null
        : Enum.GetNames<T>().Contains(text, StringComparer.OrdinalIgnoreCase) ? Enum.Parse<T>(text, ignoreCase: true)
        : throw setting.CreateError($"must be one of {string.Join(", ", Enum.GetNames<T>())}, not '{text}'.");

    internal static string ReadRequiredUrl(this IConfigurationSection setting) =>
        Uri.TryCreate(setting.ReadRequiredText(), UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" }
            ? url.AbsoluteUri
            : throw setting.CreateError("must be an http or https URL without a user name, password or query.");

    internal static string? ReadHeaderValue(this IConfigurationSection setting) =>
        setting.ReadText()?.Trim() is not { } text ? null
        : !text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? text
        : throw setting.CreateError("must contain only printable ASCII characters.");
}
