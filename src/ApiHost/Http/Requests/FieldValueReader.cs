using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;

namespace Cavra.Actors.ApiHost.Http.Requests;

/// <summary>Converts the JSON value of one field, and applies its validation attributes.</summary>
internal static class FieldValueReader
{
    private static readonly ConcurrentDictionary<Type, string[]> NamesByEnum = new();

    /// <summary>Returns the value, or else what is wrong with it.</summary>
    public static (object? Value, string? Problem) Read(JsonElement json, RequestField field, IServiceProvider services)
    {
        if (FindShapeProblem(json, field) is { } shapeProblem) return (null, shapeProblem);
        var value = field.Type == typeof(DateTimeOffset) ? ParseTime(json) : Deserialize(json, field.Type);
        if (value is null) return (null, DescribeValue(field));
        var problem = FindRuleProblem(value, field, services);
        return problem is null ? (value, null) : (null, problem);
    }

    private static string? FindShapeProblem(JsonElement json, RequestField field)
    {
        if (field.IsList) return FindListProblem(json, field);
        if (field.IsDictionary) return FindDictionaryProblem(json, field);
        return HasType(json, field.Type) ? null : DescribeValue(field);
    }

    private static string? FindListProblem(JsonElement json, RequestField field)
    {
        if (FindLengthProblem(json, field) is { } problem) return problem;
        if (json.EnumerateArray().All(item => HasType(item, field.ItemType))) return null;
        return field.FindRule<NameListAttribute>()?.FormatErrorMessage(field.Name) ?? "each item " + DescribeType(field.ItemType);
    }

    /// <summary>Returns a message unless the value is a list within the field's limit.</summary>
    public static string? FindLengthProblem(JsonElement json, RequestField field)
    {
        if (json.ValueKind == JsonValueKind.Array && json.GetArrayLength() <= (field.MaxLength ?? int.MaxValue)) return null;
        var noun = field.ItemType == typeof(string) || field.ItemType.IsEnum ? "strings" : "items";
        return field.MaxLength is { } max ? $"must be a list of at most {max} {noun}" : "must be a list";
    }

    private static string? FindDictionaryProblem(JsonElement json, RequestField field)
    {
        if (json.ValueKind != JsonValueKind.Object) return "must be an object";
        if (json.GetPropertyCount() > field.MaxLength) return $"must have at most {field.MaxLength} entries";
        return json.EnumerateObject().All(entry => HasType(entry.Value, field.ItemType)) ? null : "each value " + DescribeType(field.ItemType);
    }

    private static string? FindRuleProblem(object value, RequestField field, IServiceProvider services)
    {
        if (value is string text && text.Length > field.MaxLength) return $"must have at most {field.MaxLength} characters";
        if (field.Range is var (min, max) && !IsInRange(value, min, max)) return DescribeValue(field);
        if (value is string blank && field.FindRule<RequiredAttribute>()?.IsValid(blank) == false) return "must not be empty";
        foreach (var rule in field.Rules.Where(rule => rule is not (RequiredAttribute or RangeAttribute)))
        {
            if (rule.GetValidationResult(value, new(value, field.Name, services, items: null)) is { } failure)
                return rule is AllowedValuesAttribute ? DescribeValue(field) : failure.ErrorMessage;
        }

        return null;
    }

    private static bool IsInRange(object value, long min, long max)
    {
        var number = Convert.ToDouble(value, CultureInfo.InvariantCulture);
        return number >= min && number <= max;
    }

    // The serializer accepts null for a string, and an enum's name in any case.
    private static bool HasType(JsonElement json, Type type)
    {
        if (type == typeof(JsonElement)) return true;
        if (type == typeof(string)) return json.ValueKind == JsonValueKind.String;
        if (type.IsEnum) return json.ValueKind == JsonValueKind.String && ListNames(type).Contains(json.GetString());
        return json.ValueKind != JsonValueKind.Null;
    }

    private static object? Deserialize(JsonElement json, Type type)
    {
        try
        {
            return type == typeof(string) ? json.GetString() : json.Deserialize(type, ApiJsonSerialization.Options);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // The serializer would read a time without an offset as the server's local time.
    private static DateTimeOffset? ParseTime(JsonElement json)
    {
        var text = json.ValueKind == JsonValueKind.String ? json.GetString() : null;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time.ToUniversalTime()
            : null;
    }

    private static string DescribeValue(RequestField field)
    {
        if (field.FindRule<AllowedValuesAttribute>() is { } allowed) return "must be one of " + string.Join(", ", allowed.Values.OfType<object>());
        return field.Range switch
        {
            (0, long.MaxValue) => "must be a whole number",
            (1, long.MaxValue) => "must be a positive integer",
            var (min, max) => $"must be an integer from {min} to {max}",
            null when field.IsList => "each item " + DescribeType(field.ItemType),
            null when field.IsDictionary => "each value " + DescribeType(field.ItemType),
            null => DescribeType(field.Type),
        };
    }

    private static string DescribeType(Type type) => type switch
    {
        { IsEnum: true } => "must be one of " + string.Join(", ", ListNames(type)),
        _ when type == typeof(string) => "must be a string",
        _ when type == typeof(bool) => "must be true or false",
        _ when type == typeof(int) || type == typeof(long) => "must be an integer",
        _ when type == typeof(double) => "must be a number",
        _ when type == typeof(DateTimeOffset) => "must be a time such as 2026-01-31T12:00:00Z",
        _ => "has the wrong type",
    };

    private static string[] ListNames(Type enumType) => NamesByEnum.GetOrAdd(enumType, static type =>
    [
        .. Enum.GetValues(type).Cast<object>()
            .Select(value => JsonSerializer.SerializeToElement(value, type, ApiJsonSerialization.Options).GetString()!),
    ]);
}
