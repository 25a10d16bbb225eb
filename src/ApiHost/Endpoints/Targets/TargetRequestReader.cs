using System.ComponentModel.DataAnnotations;
using System.Diagnostics;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Targets;

/// <summary>Reads a target from a JSON request body. The fields come from its kind, which also defines the CLI's options.</summary>
internal sealed class TargetRequestReader<T>(TargetSchema<T> kind)
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    private const string VersionField = "version";

    private static readonly ExpectedVersionAttribute VersionRule = new();

    public RequestField[] Fields { get; } =
        [.. kind.WritableFields.Select(ToRequestField), new(VersionField, typeof(long), VersionRule.Description, VersionRule)];

    /// <summary>Returns the target and the version that the request expects to replace.</summary>
    public (T Target, long? Version) Read(string name, JsonElement body, HttpContext context, FieldErrors errors)
    {
        var values = RequestChecker.ReadFields(context, body, Fields, errors);
        foreach (var field in kind.WritableFields.Where(field => values.ContainsKey(field.Name)))
        {
            if (values[field.Name] is Dictionary<string, string> entries)
                values[field.Name] = entries.ToImmutableSortedDictionary(StringComparer.Ordinal);
            foreach (var message in field.ValidateInput(values[field.Name]))
                errors.Fail(field.Name, message);
        }

        var target = kind.Create(name, values);
        foreach (var (field, message) in kind.ValidateRequest(target, values).Concat(kind.Validate(target)))
        {
            // A required field without a value has already been reported.
            if (values.ContainsKey(field) || !kind.Fields.Any(f => f.Name == field && f.IsRequired))
                errors.Fail(field, message);
        }

        return (target, (long?)values.GetValueOrDefault(VersionField));
    }

    private static RequestField ToRequestField(TargetField<T> field)
    {
        (Type Type, ValidationAttribute[] Rules) value = field.Shape switch
        {
            TextShape { AllowEmpty: true } text => (typeof(string), [new MaxLengthAttribute(text.MaxLength)]),
            TextShape text => (typeof(string), [new NameAttribute(text.MaxLength)]),
            BooleanShape => (typeof(bool), []),
            IntegerShape range => (typeof(int), [new RangeAttribute((int)range.Min, (int)range.Max)]),
            ChoiceShape choices => (typeof(string), [new AllowedValuesAttribute([.. choices.Choices])]),
            ListShape { Item: TextShape item } list => (typeof(ImmutableArray<string>), [new NameListAttribute(list.MaxItems, item.MaxLength)]),
            DictionaryShape map => (typeof(Dictionary<string, string>), [new MaxLengthAttribute(map.MaxEntries)]),
            _ => throw new UnreachableException($"The field {field.Name} has an unsupported shape."),
        };
        return new(field.Name, value.Type, field.Shape.Description, field.IsRequired ? [new RequiredAttribute(), .. value.Rules] : [.. value.Rules]);
    }
}
