using System.Diagnostics;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Targets;

/// <summary>Reads a target from a JSON request body, according to the fields of its kind.</summary>
internal static class TargetRequestReader
{
    /// <summary>Returns the target and the version that the request expects to replace. Errors are added to <paramref name="body"/>.</summary>
    public static (T Target, long? Version) Read<T>(TargetSchema<T> kind, string name, JsonBody body)
        where T : class, IInventoryTarget, IRegistryItem<T>
    {
        var values = new Dictionary<string, object>(StringComparer.Ordinal);
        foreach (var field in kind.WritableFields)
        {
            if (ReadValue(body, field.Name, field.Shape, field.IsRequired) is not { } value)
                continue;
            values[field.Name] = value;
            foreach (var message in field.ValidateInput(value))
                body.Fail(field.Name, message);
        }

        var target = kind.Create(name, values);
        foreach (var (field, message) in kind.ValidateRequest(target, values).Concat(kind.Validate(target)))
        {
            // A required field without a value has already been reported.
            if (values.ContainsKey(field) || !kind.Fields.Any(f => f.Name == field && f.IsRequired))
                body.Fail(field, message);
        }

        return (target, body.ReadExpectedVersion());
    }

    private static object? ReadValue(JsonBody body, string name, ValueShape shape, bool isRequired) => shape switch
    {
        TextShape { AllowEmpty: true } text => body.ReadString(name, text.Description, text.MaxLength, isRequired),
        TextShape text => body.ReadName(name, text.Description, text.MaxLength, isRequired),
        BooleanShape => body.Flag(name, shape.Description, isRequired),
        IntegerShape range => body.ReadInt32(name, range.Description, (int)range.Min, (int)range.Max, isRequired),
        ChoiceShape choices => body.ReadChoice(name, choices, isRequired),
        ListShape { Item: TextShape item } list =>
            body.ReadNameList(name, list.Description, list.MaxItems, item.MaxLength, isRequired)?.ToImmutableArray(),
        DictionaryShape => body.ReadElement(name, shape, isRequired) is { } entries ? ReadEntries(body, name, entries) : null,
        _ => throw new UnreachableException($"The field {name} has an unsupported shape."),
    };

    private static ImmutableSortedDictionary<string, string> ReadEntries(JsonBody body, string name, JsonElement json)
    {
        var entries = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var entry in json.EnumerateObject())
        {
            if (entry.Value.ValueKind == JsonValueKind.String) entries[entry.Name] = entry.Value.GetString()!;
            else body.Fail(name, "each value must be a string");
        }

        return entries.ToImmutable();
    }
}
