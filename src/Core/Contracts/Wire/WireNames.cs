using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Cavra.Actors.Wire;

/// <summary>How enums are spelled wherever they are text: JSON, columns, labels of metrics, messages.</summary>
public static class WireNames
{
    /// <summary>The name of a value, e.g. <c>waiting_for_approval</c>.</summary>
    public static string WireName<T>(this T value)
        where T : struct, Enum => WireNames<T>.Name(value);
}

/// <summary>An enum's names, as its JSON converter writes them.</summary>
public static class WireNames<T>
    where T : struct, Enum
{
    private static readonly EnumNames Names = EnumNames.Of(typeof(T));

    /// <summary>All names, for messages.</summary>
    public static string All => Names.All;

    /// <summary>The name of a value.</summary>
    public static string Name(T value) => Names.ByValue[Unsafe.As<T, int>(ref value)];

    /// <summary>The name of a value; null without one.</summary>
    public static string? Name(T? value) => value is { } known ? Name(known) : null;

    /// <summary>Reads a name exactly.</summary>
    public static bool TryParse(string name, out T value)
    {
        var isKnown = Names.ByName.TryGetValue(name, out var number);
        value = Unsafe.As<int, T>(ref number);
        return isKnown;
    }

    /// <summary>The value of a name that was written by <see cref="Name(T)"/>.</summary>
    public static T Parse(string name)
    {
        var number = Names.ByName[name];
        return Unsafe.As<int, T>(ref number);
    }

    /// <summary>The same; null without a name.</summary>
    public static T? ParseOrNull(string? name) => name is null ? null : Parse(name);
}

/// <summary>
/// The same for every enum, and so compiled once: a dictionary with keys or values of an enum's own type is code of its own, and a program that
/// starts would compile some thirty of them.
/// </summary>
internal sealed record EnumNames(Dictionary<int, string> ByValue, Dictionary<string, int> ByName, string All)
{
    internal static EnumNames Of(Type type)
    {
        if (Enum.GetUnderlyingType(type) != typeof(int)) throw new NotSupportedException($"{type} is not a 32-bit enum.");
        var converter = type.GetCustomAttribute<JsonConverterAttribute>()?.ConverterType;
        var isKebab = converter is { IsGenericType: true } && converter.GetGenericTypeDefinition() == typeof(KebabCaseEnumConverter<>);
        var policy = isKebab ? JsonNamingPolicy.KebabCaseLower : JsonNamingPolicy.SnakeCaseLower;
        var values = (int[])Enum.GetValuesAsUnderlyingType(type);
        var (byValue, byName) = (new Dictionary<int, string>(values.Length), new Dictionary<string, int>(values.Length, StringComparer.Ordinal));
        foreach (var value in values)
        {
            var name = policy.ConvertName(Enum.GetName(type, value)!);
            byValue.Add(value, name);
            byName.Add(name, value);
        }

        return new(byValue, byName, string.Join(", ", byValue.Values));
    }
}
