using System.Net;
using System.Reflection;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Settings;

/// <summary>
/// One setting: where it is found, what it may be, what it means. The options table of the docs is made from these (docs/reference/options.md).
/// </summary>
/// <param name="Key">Its place in the configuration, e.g. <c>ASSIGNMENT:BACKOFF</c>.</param>
/// <param name="Default">The default as text; empty for none.</param>
/// <param name="Bounds">What is allowed, for people.</param>
/// <param name="Meaning">What it does, for people.</param>
public record Setting(string Key, string Default, string Bounds, string Meaning)
{
    private const string SmallestSize = "1MiB", LargestSize = "1TiB";

    /// <summary>The environment variable.</summary>
    public string Variable => "CAVRA_" + Key.Replace(":", "__", StringComparison.Ordinal);

    /// <summary>The text in force; null when there is neither a value nor a default.</summary>
    public string? Text(IConfiguration configuration) =>
        configuration[Key] is { } given && !string.IsNullOrWhiteSpace(given) ? given.Trim() : Default.Length > 0 ? Default : null;

    /// <summary>The error for a value outside the bounds.</summary>
    public SettingException Wrong(string? text) => new(Variable, $"must be {Bounds}, not '{text}'");

    /// <summary>The settings that a class has in its fields, in their order.</summary>
    public static IReadOnlyList<Setting> In(Type table) =>
    [
        .. table.GetFields(BindingFlags.Public | BindingFlags.Static).OrderBy(field => field.MetadataToken)
            .Select(field => field.GetValue(null)).OfType<Setting>(),
    ];

    /// <summary>A duration.</summary>
    public static Setting<TimeSpan> Duration(string key, string absent, string min, string max, string meaning) =>
        new(key, absent, $"a duration from {min} to {max}", meaning, (setting, text) => Duration(setting, text, min, max));

    /// <summary>Durations, separated by commas.</summary>
    public static Setting<IReadOnlyList<TimeSpan>> Durations(string key, string absent, string min, string max, string meaning) =>
        new(key, absent, $"durations from {min} to {max}, separated by commas", meaning, (setting, text) =>
        [
            .. (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(part => Duration(setting, part, min, max)),
        ]);

    /// <summary>A whole number.</summary>
    /// <param name="key">Its place.</param>
    /// <param name="absent">The default.</param>
    /// <param name="min">The least.</param>
    /// <param name="max">The most.</param>
    /// <param name="meaning">What it does.</param>
    /// <param name="bounds">What is allowed, where that is more than a number.</param>
    public static Setting<int> Number(string key, int absent, int min, int max, string meaning, string? bounds = null) => new(
        key,
        absent.ToString(CultureInfo.InvariantCulture),
        bounds ?? $"a number from {min} to {max}",
        meaning,
        (setting, text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : throw setting.Wrong(text));

    /// <summary>A number of bytes.</summary>
    public static Setting<long> Size(string key, string absent, string meaning) => new(
        key,
        absent,
        $"a size from {SmallestSize} to {LargestSize}, such as 500MiB",
        meaning,
        (setting, text) => Bytes(text) is { } size && size >= Bytes(SmallestSize) && size <= Bytes(LargestSize) ? size : throw setting.Wrong(text));

    /// <summary>A switch.</summary>
    public static Setting<bool> Flag(string key, string meaning) =>
        new(key, "false", "true or false", meaning, (setting, text) => bool.TryParse(text, out var flag) ? flag : throw setting.Wrong(text));

    /// <summary>One of an enum's names, in small letters.</summary>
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

    /// <summary>An address of this machine; loopback unless said otherwise.</summary>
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

/// <summary>A setting that is more than text.</summary>
/// <param name="Key">Its place in the configuration.</param>
/// <param name="Default">The default as text; empty for none.</param>
/// <param name="Bounds">What is allowed, for people.</param>
/// <param name="Meaning">What it does, for people.</param>
/// <param name="Read">Reads its text, or throws <see cref="Setting.Wrong"/>.</param>
public sealed record Setting<T>(string Key, string Default, string Bounds, string Meaning, Func<Setting, string?, T> Read)
    : Setting(Key, Default, Bounds, Meaning)
{
    /// <summary>The value in force.</summary>
    /// <exception cref="SettingException">It is not within the bounds.</exception>
    public T Value(IConfiguration configuration) => Read(this, Text(configuration));
}

/// <summary>A setting that the host cannot start with; the message names it and says what would be right.</summary>
public sealed class SettingException(string setting, string problem) : Exception($"{setting} {problem}")
{
    /// <summary>The environment variable's name.</summary>
    public string Setting { get; } = setting;
}
