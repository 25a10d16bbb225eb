using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Wire;

/// <summary>
/// Reads the fields of a JSON object. It can also record the fields that are read, so that the code that parses a body also defines its schema.
/// </summary>
/// <param name="root">A JSON object.</param>
public abstract class JsonObjectReader(JsonElement root) : FieldReader<JsonElement>(StringComparer.Ordinal)
{
    private const int MaxReportedNameLength = 100;

    // Shapes are created on demand, because a nested object's fields are read after the object itself.
    private List<Func<FieldShape>>? _recordedFields;

    /// <summary>The JSON object that is being read.</summary>
    public JsonElement Root => root;

    /// <summary>Whether this reader records a schema instead of reading a request.</summary>
    protected bool IsRecording => _recordedFields is not null;

    /// <summary>Starts recording the fields that are read.</summary>
    protected void StartRecording() => _recordedFields = [];

    /// <summary>Adds a field to the schema if this reader is recording. If a field is recorded twice, the first shape is used.</summary>
    protected void RecordField(string name, Func<ValueShape> shape, bool required = false) =>
        _recordedFields?.Add(() => new(name, shape(), required));

    /// <summary>Returns the schema of the recorded fields.</summary>
    protected ObjectShape GetRecordedShape(string description = "") =>
        new(description, [.. _recordedFields!.Select(field => field()).DistinctBy(field => field.Name)]);

    /// <summary>Reports each field that was not read, because a misspelled field would otherwise silently get its default.</summary>
    /// <returns>The names under which they were reported.</returns>
    protected List<string> RejectUnknownFields()
    {
        List<string> reported = [];
        foreach (var property in root.EnumerateObject())
        {
            var name = property.Name;
            if (KnownNames.Contains(name))
                continue;
            reported.Add(name[..Math.Min(name.Length, MaxReportedNameLength)]);
            Fail(reported[^1], SpellingSuggester.FormatUnknownFieldError(name, KnownNames));
        }

        return reported;
    }

    /// <summary>Gets a field, even if it is null, and marks it as known.</summary>
    protected bool TryGetProperty(string name, out JsonElement value)
    {
        MarkAsKnown(name);
        return root.TryGetProperty(name, out value);
    }

    /// <summary>Gets a field unless it is null, and marks it as known.</summary>
    protected bool TryGetNonNull(string name, out JsonElement value) => TryGetProperty(name, out value) && value.ValueKind != JsonValueKind.Null;

    /// <summary>Gets a field's value. By default, a null field is absent.</summary>
    protected override bool TryGetValue(string name, out JsonElement value) => TryGetNonNull(name, out value);

    /// <inheritdoc/>
    protected sealed override bool? ToBoolean(JsonElement value) =>
        value.ValueKind is JsonValueKind.True or JsonValueKind.False ? value.GetBoolean() : null;

    /// <inheritdoc/>
    protected sealed override long? ToInteger(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) ? number : null;

    /// <inheritdoc/>
    protected sealed override string? ToText(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
