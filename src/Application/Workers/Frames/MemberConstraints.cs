using System.Text.Json.Nodes;
using Cavra.Actors.Application.Schemas;

namespace Cavra.Actors.Application.Workers.Frames;

/// <summary>The constraints on a type's members. They are the single source for both validation and the type's JSON schema.</summary>
public interface IMemberConstraints
{
    /// <summary>Returns the path of the first invalid member, such as <c>hosts[3].name</c>, or null if the value is valid.</summary>
    string? FindInvalidMember(object value);

    /// <summary>Adds the constraints to the type's JSON schema.</summary>
    void ApplyToSchema(JsonObject schema);
}

/// <summary>A fluent builder for the constraints on a type's members. Members without constraints need not be listed.</summary>
internal sealed class MemberConstraints<T> : IMemberConstraints
    where T : class
{
    private const string NoNulPattern = @"^[^\u0000]*$";
    private readonly List<Func<T, string?>> _checks = [];
    private readonly List<Action<JsonObject>> _schemaWriters = [];

    /// <summary>Limits the length of a string, in characters.</summary>
    public MemberConstraints<T> AddText(string name, Func<T, string?> getValue, int minLength, int maxLength, bool isRequired = false)
    {
        _checks.Add(item => getValue(item) is { } text ? text.Length < minLength || text.Length > maxLength ? name : null : isRequired ? name : null);
        if (isRequired) MarkRequired(name);
        return AddMemberSchema(name, schema => (schema["minLength"], schema["maxLength"]) = (minLength, maxLength));
    }

    /// <summary>Limits the length of a string and forbids the NUL character.</summary>
    public MemberConstraints<T> AddTextWithoutNul(string name, Func<T, string?> getValue, int minLength, int maxLength, bool isRequired = false)
    {
        _checks.Add(item => getValue(item)?.Contains('\0', StringComparison.Ordinal) == true ? name : null);
        AddText(name, getValue, minLength, maxLength, isRequired);
        return AddMemberSchema(name, schema => schema["pattern"] = NoNulPattern);
    }

    /// <summary>Requires a string and limits its size in UTF-8 bytes.</summary>
    public MemberConstraints<T> AddUtf8Text(string name, Func<T, string?> getValue, int maxBytes)
    {
        _checks.Add(item => getValue(item) is not { } text || text.Length > maxBytes || Encoding.UTF8.GetByteCount(text) > maxBytes ? name : null);
        return AddMemberSchema(name, schema => (schema["maxLength"], schema[SchemaDescriptionFormatter.MaxBytesKeyword]) = (maxBytes, maxBytes));
    }

    /// <summary>Limits a number to an inclusive range.</summary>
    public MemberConstraints<T> AddNumber(string name, Func<T, long> getValue, long minimum, long maximum = long.MaxValue, bool isRequired = false)
    {
        if (isRequired) MarkRequired(name);
        _checks.Add(item => getValue(item) is var number && (number < minimum || number > maximum) ? name : null);
        return AddMemberSchema(name, schema =>
        {
            schema["minimum"] = minimum;
            if (maximum < long.MaxValue) schema["maximum"] = maximum;
        });
    }

    /// <summary>Restricts a string that is not an enum to the given values.</summary>
    public MemberConstraints<T> AddAllowedValues(string name, Func<T, string?> getValue, params ImmutableArray<string> allowed)
    {
        _checks.Add(item => getValue(item) is { } text && allowed.Contains(text, StringComparer.Ordinal) ? null : name);
        return AddMemberSchema(name, schema => schema["enum"] = new JsonArray([.. allowed.Select(w => JsonValue.Create(w))]));
    }

    /// <summary>Forbids one value of an enum member.</summary>
    public MemberConstraints<T> ExcludeEnumValue(string name, Func<T, bool> isExcluded, string wireValue)
    {
        _checks.Add(item => isExcluded(item) ? name : null);
        return AddMemberSchema(name, schema => schema["enum"]!.AsArray().RemoveAll(w => (string?)w == wireValue));
    }

    /// <summary>Limits the number of strings in a list and the length of each.</summary>
    public MemberConstraints<T> AddTextList(string name, Func<T, ImmutableArray<string>> getValue, int maxItems, int maxLength)
    {
        _checks.Add(
            item => FindInvalidItem(name, getValue(item), maxItems, text => text is { Length: >= 1 } && text.Length <= maxLength ? null : ""));
        return AddMemberSchema(name, schema =>
        {
            schema["maxItems"] = maxItems;
            (schema["items"]!["minLength"], schema["items"]!["maxLength"]) = (1, maxLength);
        });
    }

    /// <summary>Limits the number of objects in a list and applies constraints to each.</summary>
    public MemberConstraints<T> AddObjectList<TItem>(
        string name, Func<T, ImmutableArray<TItem>> getValue, int maxItems, MemberConstraints<TItem> itemConstraints)
        where TItem : class
    {
        _checks.Add(item => FindInvalidItem(
            name, getValue(item), maxItems, one => one is null ? "" : itemConstraints.FindInvalidMember(one) is { } fault ? "." + fault : null));
        return AddMemberSchema(name, schema =>
        {
            schema["maxItems"] = maxItems;
            itemConstraints.ApplyToSchema(schema["items"]!.AsObject());
        });
    }

    /// <summary>Applies constraints to an optional object.</summary>
    public MemberConstraints<T> AddObject<TMember>(string name, Func<T, TMember?> getValue, MemberConstraints<TMember> constraints)
        where TMember : class
    {
        _checks.Add(item => getValue(item) is { } member && constraints.FindInvalidMember(member) is { } fault ? $"{name}.{fault}" : null);
        return AddMemberSchema(name, constraints.ApplyToSchema);
    }

    /// <summary>Requires a list to be non-empty if and only if another member has the given value.</summary>
    public MemberConstraints<T> AddConditionalList(
        string name, Func<T, bool> hasItems, string otherName, Func<T, bool> isOtherMatch, string otherValue)
    {
        _checks.Add(item => hasItems(item) == isOtherMatch(item) ? null : name);
        _schemaWriters.Add(schema =>
        {
            schema["if"] = new JsonObject { ["properties"] = new JsonObject { [otherName] = new JsonObject { ["const"] = otherValue } } };
            schema["then"] = new JsonObject
            {
                ["required"] = new JsonArray(name),
                ["properties"] = new JsonObject { [name] = new JsonObject { ["minItems"] = 1 } },
            };
            schema["else"] = new JsonObject { ["properties"] = new JsonObject { [name] = new JsonObject { ["maxItems"] = 0 } } };
        });
        return this;
    }

    /// <inheritdoc/>
    public string? FindInvalidMember(object value) => FindInvalidMember((T)value);

    /// <inheritdoc/>
    public void ApplyToSchema(JsonObject schema)
    {
        foreach (var write in _schemaWriters) write(schema);
    }

    private string? FindInvalidMember(T value)
    {
        foreach (var check in _checks)
            if (check(value) is { } fault)
                return fault;
        return null;
    }

    private void MarkRequired(string name) => _schemaWriters.Add(schema =>
    {
        if (schema["required"] is not JsonArray required) schema["required"] = required = [];
        if (!required.Any(r => (string?)r == name)) required.Add(name);
    });

    private MemberConstraints<T> AddMemberSchema(string name, Action<JsonObject> write)
    {
        _schemaWriters.Add(schema => write(schema["properties"]![name]!.AsObject()));
        return this;
    }

    private static string? FindInvalidItem<TItem>(string name, ImmutableArray<TItem> items, int maxItems, Func<TItem, string?> validateItem)
    {
        if (items.IsDefaultOrEmpty) return null;
        if (items.Length > maxItems) return name;
        for (var index = 0; index < items.Length; index++)
            if (validateItem(items[index]) is { } itemPath)
                return $"{name}[{index}]{itemPath}";
        return null;
    }
}
