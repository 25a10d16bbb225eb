using System.Net;
using System.Reflection;
using Cavra.Actors.Runbooks.Reading;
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
    private const string MinSize = "1MiB", MaxSize = "1TiB";

    /// <summary>The name of the environment variable, such as <c>CAVRA_ASSIGNMENT__BACKOFF</c>.</summary>
    public string VariableName => "CAVRA_" + Key.Replace(":", "__", StringComparison.Ordinal);

    /// <summary>Returns the configured text, or else the default. Returns null if there is neither.</summary>
    public string? GetText(IConfiguration configuration) =>
        configuration[Key] is { } configured && !string.IsNullOrWhiteSpace(configured) ? configured.Trim() : Default.Length > 0 ? Default : null;

    /// <summary>Creates the exception for a value that this setting does not allow.</summary>
    public SettingException CreateInvalidValueException(string? text) => new(VariableName, $"must be {Bounds}, not '{text}'");

    /// <summary>Returns the settings in a class's public static fields, in declaration order.</summary>
    public static IReadOnlyList<Setting> GetDeclaredSettings(Type table) =>
    [
        .. table.GetFields(BindingFlags.Public | BindingFlags.Static).OrderBy(field => field.MetadataToken)
            .Select(field => field.GetValue(null)).OfType<Setting>(),
    ];

    /// <summary>Defines a setting whose value is a duration in an inclusive range.</summary>
    public static Setting<TimeSpan> DefineDuration(string key, string defaultValue, string min, string max, string description) =>
        new(key, defaultValue, $"a duration from {min} to {max}", description, (setting, text) => ParseDurationInRange(setting, text, min, max));

    /// <summary>Defines a setting whose value is a comma-separated list of durations.</summary>
    public static Setting<IReadOnlyList<TimeSpan>> DefineDurationList(string key, string defaultValue, string min, string max, string description) =>
        new(key, defaultValue, $"durations from {min} to {max}, separated by commas", description, (setting, text) =>
        [
            .. (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(part => ParseDurationInRange(setting, part, min, max)),
        ]);

    /// <summary>Defines a setting whose value is an integer in an inclusive range.</summary>
    /// <param name="allowedValues">Replaces the generated description of the allowed values.</param>
    public static Setting<int> DefineInteger(string key, int defaultValue, int min, int max, string description, string? allowedValues = null) => new(
        key,
        defaultValue.ToString(CultureInfo.InvariantCulture),
        allowedValues ?? $"a number from {min} to {max}",
        description,
        (setting, text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : throw setting.CreateInvalidValueException(text));

    /// <summary>Defines a setting whose value is a size in bytes, written like <c>500MiB</c>.</summary>
    public static Setting<long> DefineByteSize(string key, string defaultValue, string description) => new(
        key,
        defaultValue,
        $"a size from {MinSize} to {MaxSize}, such as 500MiB",
        description,
        (setting, text) => ParseByteSize(text) is { } size && size >= ParseByteSize(MinSize) && size <= ParseByteSize(MaxSize)
            ? size
            : throw setting.CreateInvalidValueException(text));

    /// <summary>Defines a Boolean setting that defaults to false.</summary>
    public static Setting<bool> DefineBoolean(string key, string description, bool defaultValue = false) =>
        new(key, defaultValue ? "true" : "false", "true or false", description,
            (setting, text) => bool.TryParse(text, out var flag) ? flag : throw setting.CreateInvalidValueException(text));

    /// <summary>Defines a setting whose value is the lowercase name of an enum member.</summary>
    public static Setting<T> DefineEnum<T>(string key, T defaultValue, string description)
        where T : struct, Enum
    {
        var names = Enum.GetValues<T>().ToDictionary(value => value.ToWireName());
        return new(
            key,
            names.Single(name => name.Value.Equals(defaultValue)).Key,
            $"{string.Join(", ", names.Keys.SkipLast(1))} or {names.Keys.Last()}",
            description,
            (setting, text) => names.TryGetValue(text ?? "", out var value) ? value : throw setting.CreateInvalidValueException(text));
    }

    /// <summary>Defines a setting whose value is an IP address of this machine. The default is the loopback address.</summary>
    public static Setting<IPAddress> DefineIPAddress(string key, string allowedValues, string description) => new(
        key,
        IPAddress.Loopback.ToString(),
        allowedValues,
        description,
        (setting, text) => IPAddress.TryParse(text, out var address) ? address : throw setting.CreateInvalidValueException(text));

    private static TimeSpan ParseDurationInRange(Setting setting, string? text, string min, string max) =>
        DurationFormat.TryParse(text, out var duration) && duration >= ParseDurationBound(min) && duration <= ParseDurationBound(max)
            ? duration
            : throw setting.CreateInvalidValueException(text);

    private static TimeSpan ParseDurationBound(string bound) =>
        DurationFormat.TryParse(bound, out var duration) ? duration : throw new InvalidOperationException($"{bound} is not a valid duration");

    private static long? ParseByteSize(string? text)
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
/// <param name="Parser">Parses the setting's text, or throws the exception from <see cref="Setting.CreateInvalidValueException"/>.</param>
public sealed record Setting<T>(string Key, string Default, string Bounds, string Meaning, Func<Setting, string?, T> Parser)
    : Setting(Key, Default, Bounds, Meaning)
{
    /// <summary>Returns the configured value, or else the default.</summary>
    /// <exception cref="SettingException">The value is not allowed.</exception>
    public T GetValue(IConfiguration configuration) => Parser(this, GetText(configuration));
}

/// <summary>Thrown when an invalid setting prevents the server from starting. The message names the setting and its allowed values.</summary>
public sealed class SettingException(string setting, string problem) : Exception($"{setting} {problem}")
{
    /// <summary>The name of the setting's environment variable.</summary>
    public string Setting { get; } = setting;
}
