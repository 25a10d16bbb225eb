using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Cavra.Actors.Wire;

/// <summary>Converts enum values to the names used in JSON, database columns, metric labels and messages.</summary>
public static class WireNameExtensions
{
    /// <summary>Returns the value's serialized name, such as <c>waiting_for_approval</c>.</summary>
    public static string ToWireName<T>(this T value)
        where T : struct, Enum => WireNames<T>.GetName(value);
}

/// <summary>Maps between an enum's values and the names that its JSON converter writes.</summary>
public static class WireNames<T>
    where T : struct, Enum
{
    private static readonly EnumNameTable Names = EnumNameTable.ForEnumType(typeof(T));

    /// <summary>All names as a comma-separated list, for error messages.</summary>
    public static string All => Names.All;

    public static string GetName(T value) => Names.ByValue[Unsafe.As<T, int>(ref value)];

    /// <summary>Returns the value's name, or null if the value is null.</summary>
    public static string? GetName(T? value) => value is { } known ? GetName(known) : null;

    /// <summary>Parses a name. The match is exact and case-sensitive.</summary>
    public static bool TryParse(string name, out T value)
    {
        var found = Names.ByName.TryGetValue(name, out var number);
        value = Unsafe.As<int, T>(ref number);
        return found;
    }

    /// <summary>Parses a name that was produced by <see cref="GetName(T)"/>.</summary>
    public static T Parse(string name)
    {
        var number = Names.ByName[name];
        return Unsafe.As<int, T>(ref number);
    }

    /// <summary>Parses a name, or returns null if the name is null.</summary>
    public static T? ParseOrNull(string? name) => name is null ? null : Parse(name);
}

/// <summary>
/// Non-generic lookup tables for an enum's names. Using <c>int</c> instead of the enum type lets all enums share one dictionary
/// instantiation; otherwise about thirty would be JIT-compiled at startup.
/// </summary>
internal sealed record EnumNameTable(Dictionary<int, string> ByValue, Dictionary<string, int> ByName, string All)
{
    internal static EnumNameTable ForEnumType(Type type)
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
