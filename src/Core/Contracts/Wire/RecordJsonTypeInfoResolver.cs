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
/// <param name="resolvers">The resolvers that define the supported types, usually source-generated contexts.</param>
public sealed class RecordJsonTypeInfoResolver(params IJsonTypeInfoResolver[] resolvers) : IJsonTypeInfoResolver
{
    private readonly IJsonTypeInfoResolver _knownTypes = JsonTypeInfoResolver.Combine(resolvers);
    private readonly DefaultJsonTypeInfoResolver _reflectionResolver = new();

    /// <inheritdoc/>
    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        if (_knownTypes.GetTypeInfo(type, options) is not { Kind: JsonTypeInfoKind.Object }) return _knownTypes.GetTypeInfo(type, options);
        var typeInfo = _reflectionResolver.GetTypeInfo(type, options);
        DefaultMissingArraysToEmpty(typeInfo);
        return typeInfo;
    }

    // Constructor parameters have no initializer, so replace a missing array argument with an empty array after deserialization.
    private static void DefaultMissingArraysToEmpty(JsonTypeInfo typeInfo)
    {
        var arrays = typeInfo
            .Properties.Where(p => p.AssociatedParameter is not null && p is { Get: not null, Set: not null } && IsImmutableArray(p.PropertyType))
            .ToArray();
        if (arrays.Length == 0)
            return;
        var initializers = arrays.Select(CreateEmptyArrayInitializer).ToArray();
        var existingCallback = typeInfo.OnDeserialized;
        typeInfo.OnDeserialized = instance =>
        {
            foreach (var initialize in initializers) initialize(instance);
            existingCallback?.Invoke(instance);
        };
    }

    private static bool IsImmutableArray(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>);

    private static Action<object> CreateEmptyArrayInitializer(JsonPropertyInfo property)
    {
        var (get, set) = (property.Get!, property.Set!);
        var defaultValue = Activator.CreateInstance(property.PropertyType)!;
        var empty = property.PropertyType.GetField(nameof(ImmutableArray<>.Empty))!.GetValue(null);
        return instance =>
        {
            if (defaultValue.Equals(get(instance))) set(instance, empty);
        };
    }
}
