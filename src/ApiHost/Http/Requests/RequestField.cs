using System.Collections.Concurrent;
using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization.Metadata;

namespace Cavra.Actors.ApiHost.Http.Requests;

/// <summary>A field of a request. It comes from a property of a request record, or from a table such as the fields of a target.</summary>
internal sealed class RequestField(string name, Type type, string description, params ValidationAttribute[] rules)
{
    private static readonly ConcurrentDictionary<Type, RequestField[]> FieldsByType = new();

    public string Name => name;

    /// <summary>The type of a value that is not null.</summary>
    public Type Type { get; } = Nullable.GetUnderlyingType(type) ?? type;

    public string Description => description;

    public IReadOnlyList<ValidationAttribute> Rules => rules;

    public bool IsRequired => FindRule<RequiredAttribute>() is not null;

    /// <summary>The limit on the characters of a string, or on the items of a list or dictionary.</summary>
    public int? MaxLength => FindRule<MaxLengthAttribute>()?.Length;

    public bool IsList => TypeInfo.Kind == JsonTypeInfoKind.Enumerable;

    public bool IsDictionary => TypeInfo.Kind == JsonTypeInfoKind.Dictionary;

    /// <summary>The type of a list's items or a dictionary's values. For any other field, its own type.</summary>
    public Type ItemType => TypeInfo.ElementType ?? Type;

    /// <summary>The inclusive range of an integer, or null if it has no rule.</summary>
    public (long Min, long Max)? Range => FindRule<RangeAttribute>() is { } range ? (ToInt64(range.Minimum), ToInt64(range.Maximum)) : null;

    private JsonTypeInfo TypeInfo => field ??= ApiJsonSerialization.Options.GetTypeInfo(Type);

    /// <summary>Returns the fields of a request record.</summary>
    public static IReadOnlyList<RequestField> ListFor(Type requestType) => FieldsByType.GetOrAdd(
        requestType,
        static type => [.. ApiJsonSerialization.Options.GetTypeInfo(type).Properties.Where(p => p.Set is not null).Select(FromProperty)]);

    public T? FindRule<T>()
        where T : ValidationAttribute => rules.OfType<T>().FirstOrDefault();

    private static RequestField FromProperty(JsonPropertyInfo property)
    {
        var attributes = property.AttributeProvider!.GetCustomAttributes(inherit: true);
        var text = attributes.OfType<DescriptionAttribute>().FirstOrDefault()?.Description
            ?? attributes.OfType<IDescribedField>().FirstOrDefault()?.Description;
        return new(property.Name, property.PropertyType, text ?? "", [.. attributes.OfType<ValidationAttribute>()]);
    }

    // A range beyond 32 bits has floating-point bounds, and this conversion saturates.
    private static long ToInt64(object bound) => (long)Convert.ToDouble(bound, CultureInfo.InvariantCulture);
}
