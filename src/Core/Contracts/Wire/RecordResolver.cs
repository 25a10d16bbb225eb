using System.Text.Json.Serialization.Metadata;

namespace Cavra.Actors.Wire;

/// <summary>
/// Reads records that were written before some of their members existed: what is absent keeps the value that the record gives it. Generated code sets
/// every init-only member, an absent one to <c>default</c>, which for an <see cref="ImmutableArray{T}"/> is a value that throws at its first use. So
/// records are built by their own constructors here; the generated code still says which types there are.
/// </summary>
/// <param name="types">What knows the types, usually generated contexts.</param>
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

    // A constructor's parameter has no such value of its own; an array that is absent is empty.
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
