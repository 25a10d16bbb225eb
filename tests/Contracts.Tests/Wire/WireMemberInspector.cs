using System.Reflection;

namespace Cavra.Actors.Contracts.Wire;

/// <summary>Describes the types that silos exchange: each type's alias, and the position or ID by which Orleans finds each member.</summary>
internal static class WireMemberInspector
{
    /// <summary>Returns the types that Orleans serializes, ordered by alias.</summary>
    public static IEnumerable<(string Alias, Type Type)> GetSerializableTypes(params Assembly[] assemblies) =>
        from type in assemblies.SelectMany(a => a.GetTypes())
        where type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false) && !type.IsEnum
        let alias = type.GetCustomAttributes<AliasAttribute>().FirstOrDefault()?.Alias ?? type.FullName!
        orderby alias
        select (alias, type);

    /// <summary>
    /// Returns the members that a type declares itself: constructor parameters by position (<c>p0</c>), and other members by ID.
    /// </summary>
    public static IEnumerable<(string Place, string Name, Type Type)> GetDeclaredMembers(Type type) => GetPositionalParameters(type)
        .Select((p, i) => ($"p{i}", p.Name!, p.ParameterType))
        .Concat(type.GetMembers(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Where(m => m.IsDefined(typeof(IdAttribute)))
            .Select(m => ($"{m.GetCustomAttribute<IdAttribute>()!.Id}", m.Name, m is PropertyInfo property ? property.PropertyType : ((FieldInfo)m).FieldType))
            .OrderBy(m => m.Item1.Length).ThenBy(m => m.Item1, StringComparer.Ordinal));

    /// <summary>Returns the primary constructor parameters of a positional record, or an empty array.</summary>
    public static ParameterInfo[] GetPositionalParameters(Type type) =>
        type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Select(c => c.GetParameters())
        .Where(p => p.Length > 0 && p.All(parameter => type.GetProperty(parameter.Name!)?.PropertyType == parameter.ParameterType))
        .MaxBy(p => p.Length) ?? [];

    /// <summary>Returns one line per type, in the format <c>alias: position name type, ...</c>.</summary>
    public static string DescribeTypes(params Assembly[] assemblies) => string.Concat(GetSerializableTypes(assemblies)
        .Select(t => $"{t.Alias}: {string.Join(", ", GetDeclaredMembers(t.Type).Select(m => $"{m.Place} {m.Name} {FormatTypeName(m.Type)}"))}\n"));

    private static string FormatTypeName(Type type) => type.IsArray ? $"{FormatTypeName(type.GetElementType()!)}[]"
        : type.IsGenericType ? $"{type.Name[..type.Name.IndexOf('`')]}<{string.Join(' ', type.GetGenericArguments().Select(FormatTypeName))}>"
        : type.Name;
}
