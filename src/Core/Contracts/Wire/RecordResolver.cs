using System.Text.Json.Serialization.Metadata;

namespace Cavra.Actors.Wire;

/// <summary>
/// Deserializes records that were written before some of their members existed, so that missing members keep their declared defaults.
/// </summary>
/// <remarks>
/// Source-generated code sets every init-only member and assigns <c>default</c> to missing ones. A default <see cref="ImmutableArray{T}"/>
/// throws on first use. This resolver therefore creates records through their own constructors and uses the generated code only to
/// determine which types are supported.
/// </remarks>
/// <param name="types">The resolvers that define the supported types, usually source-generated contexts.</param>
public sealed class RecordResolver(params IJsonTypeInfoResolver[] types) : IJsonTypeInfoResolver
{
    private readonly IJsonTypeInfoResolver _types = JsonTypeInfoResolver.Combine(types);
    private readonly DefaultJsonTypeInfoResolver _records = new();

    /// <inheritdoc/>
    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        if (_types.GetTypeInfo(type, options) is not { Kind: JsonTypeInfoKind.Object }) return _types.GetTypeInfo(type, options);
        var record = _records.GetTypeInfo(type, options);
        FillArrays(record);
        return record;
    }

    // Constructor parameters have no initializer, so replace a missing array argument with an empty array after deserialization.
    private static void FillArrays(JsonTypeInfo record)
    {
        var arrays = record
            .Properties.Where(p => p.AssociatedParameter is not null && p is { Get: not null, Set: not null } && IsArray(p.PropertyType))
            .ToArray();
        if (arrays.Length == 0)
            return;
        var fills = arrays.Select(Fill).ToArray();
        var then = record.OnDeserialized;
        record.OnDeserialized = made =>
        {
            foreach (var fill in fills) fill(made);
            then?.Invoke(made);
        };
    }

    private static bool IsArray(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>);

    private static Action<object> Fill(JsonPropertyInfo property)
    {
        var (get, set) = (property.Get!, property.Set!);
        var absent = Activator.CreateInstance(property.PropertyType)!;
        var empty = property.PropertyType.GetField(nameof(ImmutableArray<>.Empty))!.GetValue(null);
        return made =>
        {
            if (absent.Equals(get(made))) set(made, empty);
        };
    }
}
