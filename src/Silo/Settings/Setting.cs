using System.Net;
using System.Reflection;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Settings;

/// <summary>Defines a configuration setting. The options reference (docs/reference/options.md) is generated from these definitions.</summary>
/// <param name="Key">The configuration key, such as <c>ASSIGNMENT:BACKOFF</c>.</param>
/// <param name="Default">The default value as text, or an empty string if there is none.</param>
/// <param name="Bounds">A human-readable description of the allowed values.</param>
/// <param name="Meaning">A human-readable description of what the setting does.</param>
public record Setting(string Key, string Default, string Bounds, string Meaning)
{
    private const string SmallestSize = "1MiB", LargestSize = "1TiB";

    /// <summary>The name of the environment variable, such as <c>CAVRA_ASSIGNMENT__BACKOFF</c>.</summary>
    public string Variable => "CAVRA_" + Key.Replace(":", "__", StringComparison.Ordinal);

    /// <summary>Returns the configured text, or else the default. Returns null if there is neither.</summary>
    public string? Text(IConfiguration configuration) =>
        configuration[Key] is { } given && !string.IsNullOrWhiteSpace(given) ? given.Trim() : Default.Length > 0 ? Default : null;

    /// <summary>Creates the exception for a value that this setting does not allow.</summary>
    public SettingException Wrong(string? text) => new(Variable, $"must be {Bounds}, not '{text}'");

    /// <summary>Returns the settings in a class's public static fields, in declaration order.</summary>
    public static IReadOnlyList<Setting> In(Type table) =>
    [
        .. table.GetFields(BindingFlags.Public | BindingFlags.Static).OrderBy(field => field.MetadataToken)
            .Select(field => field.GetValue(null)).OfType<Setting>(),
    ];

    /// <summary>Defines a setting whose value is a duration in an inclusive range.</summary>
    public static Setting<TimeSpan> Duration(string key, string absent, string min, string max, string meaning) =>
        new(key, absent, $"a duration from {min} to {max}", meaning, (setting, text) => Duration(setting, text, min, max));

    /// <summary>Defines a setting whose value is a comma-separated list of durations.</summary>
    public static Setting<IReadOnlyList<TimeSpan>> Durations(string key, string absent, string min, string max, string meaning) =>
        new(key, absent, $"durations from {min} to {max}, separated by commas", meaning, (setting, text) =>
        [
            .. (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(part => Duration(setting, part, min, max)),
        ]);

    /// <summary>Defines a setting whose value is an integer in an inclusive range.</summary>
    /// <param name="bounds">Replaces the generated description of the allowed values.</param>
    public static Setting<int> Number(string key, int absent, int min, int max, string meaning, string? bounds = null) => new(
        key,
        absent.ToString(CultureInfo.InvariantCulture),
        bounds ?? $"a number from {min} to {max}",
        meaning,
        (setting, text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : throw setting.Wrong(text));

    /// <summary>Defines a setting whose value is a size in bytes, written like <c>500MiB</c>.</summary>
    public static Setting<long> Size(string key, string absent, string meaning) => new(
        key,
        absent,
        $"a size from {SmallestSize} to {LargestSize}, such as 500MiB",
        meaning,
        (setting, text) => Bytes(text) is { } size && size >= Bytes(SmallestSize) && size <= Bytes(LargestSize) ? size : throw setting.Wrong(text));

    /// <summary>Defines a Boolean setting that defaults to false.</summary>
    public static Setting<bool> Flag(string key, string meaning) =>
        new(key, "false", "true or false", meaning, (setting, text) => bool.TryParse(text, out var flag) ? flag : throw setting.Wrong(text));

    /// <summary>Defines a setting whose value is the lowercase name of an enum member.</summary>
    public static Setting<T> OneOf<T>(string key, T absent, string meaning)
        where T : struct, Enum
    {
        var names = Enum.GetValues<T>().ToDictionary(value => value.WireName());
        return new(
            key,
            names.Single(name => name.Value.Equals(absent)).Key,
            $"{string.Join(", ", names.Keys.SkipLast(1))} or {names.Keys.Last()}",
            meaning,
            (setting, text) => names.TryGetValue(text ?? "", out var value) ? value : throw setting.Wrong(text));
    }

    /// <summary>Defines a setting whose value is an IP address of this machine. The default is the loopback address.</summary>
    public static Setting<IPAddress> Address(string key, string bounds, string meaning) => new(
        key,
        IPAddress.Loopback.ToString(),
        bounds,
        meaning,
        (setting, text) => IPAddress.TryParse(text, out var address) ? address : throw setting.Wrong(text));

    private static TimeSpan Duration(Setting setting, string? text, string min, string max) =>
        DurationText.TryParse(text, out var duration) && duration >= Length(min) && duration <= Length(max) ? duration : throw setting.Wrong(text);

    private static TimeSpan Length(string bound) =>
        DurationText.TryParse(bound, out var length) ? length : throw new InvalidOperationException($"{bound} is not a valid duration");

    private static long? Bytes(string? text)
    {
        var unit = text is not { Length: > 3 } ? 0 : text[^3..] switch { "MiB" => 1L << 20, "GiB" => 1L << 30, "TiB" => 1L << 40, _ => 0 };
        return unit > 0
            && int.TryParse(text.AsSpan(0, text!.Length - 3), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number <= long.MaxValue / unit
            ? number * unit
            : null;
    }
}

/// <summary>A setting whose text is parsed into a typed value.</summary>
/// <param name="Read">Parses the setting's text, or throws the exception from <see cref="Setting.Wrong"/>.</param>
public sealed record Setting<T>(string Key, string Default, string Bounds, string Meaning, Func<Setting, string?, T> Read)
    : Setting(Key, Default, Bounds, Meaning)
{
    /// <summary>Returns the configured value, or else the default.</summary>
    /// <exception cref="SettingException">The value is not allowed.</exception>
    public T Value(IConfiguration configuration) => Read(this, Text(configuration));
}

/// <summary>Thrown when an invalid setting prevents the server from starting. The message names the setting and its allowed values.</summary>
public sealed class SettingException(string setting, string problem) : Exception($"{setting} {problem}")
{
    /// <summary>The name of the setting's environment variable.</summary>
    public string Setting { get; } = setting;
}
