using System.Text.Json.Nodes;
using Cavra.Actors.Application.Schemas;

namespace Cavra.Actors.Application.Workers.Frames;

/// <summary>The constraints on a type's members. They are the single source for both validation and the type's JSON schema.</summary>
public interface IBounds
{
    /// <summary>Returns the path of the first invalid member, such as <c>hosts[3].name</c>, or null if the value is valid.</summary>
    string? Fault(object value);

    /// <summary>Adds the constraints to the type's JSON schema.</summary>
    void Bound(JsonObject schema);
}

/// <summary>A fluent builder for the constraints on a type's members. Members without constraints need not be listed.</summary>
internal sealed class Bounds<T> : IBounds
    where T : class
{
    private const string NoNul = @"^[^\u0000]*$";
    private readonly List<Func<T, string?>> _checks = [];
    private readonly List<Action<JsonObject>> _schema = [];

    /// <summary>Limits the length of a string, in characters.</summary>
    public Bounds<T> Text(string name, Func<T, string?> value, int least, int most, bool isRequired = false)
    {
        _checks.Add(item => value(item) is { } text ? text.Length < least || text.Length > most ? name : null : isRequired ? name : null);
        if (isRequired) Require(name);
        return Member(name, schema => (schema["minLength"], schema["maxLength"]) = (least, most));
    }

    /// <summary>Limits the length of a string and forbids the NUL character.</summary>
    public Bounds<T> PlainText(string name, Func<T, string?> value, int least, int most, bool isRequired = false)
    {
        _checks.Add(item => value(item)?.Contains('\0', StringComparison.Ordinal) == true ? name : null);
        Text(name, value, least, most, isRequired);
        return Member(name, schema => schema["pattern"] = NoNul);
    }

    /// <summary>Requires a string and limits its size in UTF-8 bytes.</summary>
    public Bounds<T> Bytes(string name, Func<T, string?> value, int most)
    {
        _checks.Add(item => value(item) is not { } text || text.Length > most || Encoding.UTF8.GetByteCount(text) > most ? name : null);
        return Member(name, schema => (schema["maxLength"], schema[SchemaWords.MaxBytes]) = (most, most));
    }

    /// <summary>Limits a number to an inclusive range.</summary>
    public Bounds<T> Number(string name, Func<T, long> value, long least, long most = long.MaxValue, bool isRequired = false)
    {
        if (isRequired) Require(name);
        _checks.Add(item => value(item) is var number && (number < least || number > most) ? name : null);
        return Member(name, schema =>
        {
            schema["minimum"] = least;
            if (most < long.MaxValue) schema["maximum"] = most;
        });
    }

    /// <summary>Restricts a string that is not an enum to the given values.</summary>
    public Bounds<T> OneOf(string name, Func<T, string?> value, params ImmutableArray<string> words)
    {
        _checks.Add(item => value(item) is { } word && words.Contains(word, StringComparer.Ordinal) ? null : name);
        return Member(name, schema => schema["enum"] = new JsonArray([.. words.Select(w => JsonValue.Create(w))]));
    }

    /// <summary>Forbids one value of an enum member.</summary>
    public Bounds<T> Except(string name, Func<T, bool> isExcepted, string word)
    {
        _checks.Add(item => isExcepted(item) ? name : null);
        return Member(name, schema => schema["enum"]!.AsArray().RemoveAll(w => (string?)w == word));
    }

    /// <summary>Limits the number of strings in a list and the length of each.</summary>
    public Bounds<T> Texts(string name, Func<T, ImmutableArray<string>> value, int most, int longest)
    {
        _checks.Add(item => Items(name, value(item), most, text => text is { Length: >= 1 } && text.Length <= longest ? null : ""));
        return Member(name, schema =>
        {
            schema["maxItems"] = most;
            (schema["items"]!["minLength"], schema["items"]!["maxLength"]) = (1, longest);
        });
    }

    /// <summary>Limits the number of objects in a list and applies constraints to each.</summary>
    public Bounds<T> List<TItem>(string name, Func<T, ImmutableArray<TItem>> value, int most, Bounds<TItem> shape)
        where TItem : class
    {
        _checks.Add(item => Items(name, value(item), most, one => one is null ? "" : shape.Fault(one) is { } fault ? "." + fault : null));
        return Member(name, schema =>
        {
            schema["maxItems"] = most;
            shape.Bound(schema["items"]!.AsObject());
        });
    }

    /// <summary>Requires a list to be non-empty if and only if another member has the given value.</summary>
    public Bounds<T> OnlyWith(string name, Func<T, bool> hasItems, string other, Func<T, bool> isWord, string word)
    {
        _checks.Add(item => hasItems(item) == isWord(item) ? null : name);
        _schema.Add(schema =>
        {
            schema["if"] = new JsonObject { ["properties"] = new JsonObject { [other] = new JsonObject { ["const"] = word } } };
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
    public string? Fault(object value) => Fault((T)value);

    /// <inheritdoc/>
    public void Bound(JsonObject schema)
    {
        foreach (var write in _schema) write(schema);
    }

    private string? Fault(T value)
    {
        foreach (var check in _checks)
            if (check(value) is { } fault) return fault;
        return null;
    }

    private void Require(string name) => _schema.Add(schema =>
    {
        if (schema["required"] is not JsonArray required) schema["required"] = required = [];
        if (!required.Any(r => (string?)r == name)) required.Add(name);
    });

    private Bounds<T> Member(string name, Action<JsonObject> write)
    {
        _schema.Add(schema => write(schema["properties"]![name]!.AsObject()));
        return this;
    }

    private static string? Items<TItem>(string name, ImmutableArray<TItem> items, int most, Func<TItem, string?> fault)
    {
        if (items.IsDefaultOrEmpty) return null;
        if (items.Length > most) return name;
        for (var at = 0; at < items.Length; at++)
            if (fault(items[at]) is { } found) return $"{name}[{at}]{found}";
        return null;
    }
}
