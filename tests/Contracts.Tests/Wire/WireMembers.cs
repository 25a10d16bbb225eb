using System.Reflection;

namespace Cavra.Actors.Contracts.Wire;

/// <summary>Describes the types that silos exchange: each type's alias, and the position or ID by which Orleans finds each member.</summary>
internal static class WireMembers
{
    /// <summary>Returns the types that Orleans serializes, ordered by alias.</summary>
    public static IEnumerable<(string Alias, Type Type)> Types(params Assembly[] assemblies) =>
        from type in assemblies.SelectMany(a => a.GetTypes())
        where type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false) && !type.IsEnum
        let alias = type.GetCustomAttributes<AliasAttribute>().FirstOrDefault()?.Alias ?? type.FullName!
        orderby alias
        select (alias, type);

    /// <summary>
    /// Returns the members that a type declares itself: constructor parameters by position (<c>p0</c>), and other members by ID.
    /// </summary>
    public static IEnumerable<(string Place, string Name, Type Type)> Of(Type type) => Parameters(type)
        .Select((p, i) => ($"p{i}", p.Name!, p.ParameterType))
        .Concat(type.GetMembers(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Where(m => m.IsDefined(typeof(IdAttribute)))
            .Select(m => ($"{m.GetCustomAttribute<IdAttribute>()!.Id}", m.Name, m is PropertyInfo property ? property.PropertyType : ((FieldInfo)m).FieldType))
            .OrderBy(m => m.Item1.Length).ThenBy(m => m.Item1, StringComparer.Ordinal));

    /// <summary>Returns the primary constructor parameters of a positional record, or an empty array.</summary>
    public static ParameterInfo[] Parameters(Type type) => type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Select(c => c.GetParameters())
        .Where(p => p.Length > 0 && p.All(one => type.GetProperty(one.Name!)?.PropertyType == one.ParameterType))
        .MaxBy(p => p.Length) ?? [];

    /// <summary>Returns one line per type, in the format <c>alias: position name type, ...</c>.</summary>
    public static string Describe(params Assembly[] assemblies) => string.Concat(Types(assemblies)
        .Select(t => $"{t.Alias}: {string.Join(", ", Of(t.Type).Select(m => $"{m.Place} {m.Name} {Name(m.Type)}"))}\n"));

    private static string Name(Type type) => type.IsArray ? $"{Name(type.GetElementType()!)}[]"
        : type.IsGenericType ? $"{type.Name[..type.Name.IndexOf('`')]}<{string.Join(' ', type.GetGenericArguments().Select(Name))}>"
        : type.Name;
}
