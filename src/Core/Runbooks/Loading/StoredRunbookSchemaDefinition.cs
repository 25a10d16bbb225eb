using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>
/// Defines the schema of a stored runbook's canonical JSON. Each <c>use</c> is replaced by the included runbook's steps, and additional
/// fields, which authors cannot set, record where those steps came from.
/// </summary>
internal static class StoredRunbookSchemaDefinition
{
    /// <summary>The maximum length of a name in a stored runbook. Each level of inclusion adds a prefix, which can be a step ID.</summary>
    public const int MaxNameLength = RunbookStep.MaxStoredNameLength;

    private const int MaxArguments = 2000;
    private const int MaxUses = 1000;

    private static readonly ValueShape Id = new TextShape("A stable, unique ID.", 128);

    private static readonly FieldShape Version = new("version", new IntegerShape(
        "The runbook version that the steps come from.", 1, int.MaxValue), true);

    private static readonly ObjectShape Step = new("A step.",
    [
        .. RunbookSchemaDefinition.Step.Fields
            .Where(f => f.Name == ImportOpenPoints.Field || Array.Exists(StepFieldDefinitions.All, own => own.Name == f.Name))
            .Select(WithLongName).Select(RequireName).Select(f => f with { Shape = WithLongSql(f.Name, f.Shape) }),
        .. StepFieldDefinitions.All.Where(f => f.IsStoredOnly).Select(f => f.Schema),
    ]);

    private static readonly ObjectShape Argument = new("The name and value of an input to an included runbook.",
        [.. RunbookSchemaDefinition.Input.Fields.Select(WithLongName), new FieldShape("value", RunbookSchemaDefinition.ScalarOrListValue)]);

    private static readonly ObjectShape Value = new("A value that differs between environments.",
    [
        new FieldShape("name", new TextShape("The name that steps use to refer to this value.", MaxNameLength), true),
        new FieldShape("type", new ChoiceShape("The value type.", "string", "integer", "boolean", "list"), true),
        .. RunbookSchemaDefinition.PerEnvironmentFields,
    ]);

    private static readonly ObjectShape Use = new("An included runbook.",
        new FieldShape("runbook_id", Id, true),
        Version,
        new FieldShape("through", new ListShape("The chain of parent runbooks that include this runbook, starting with the "
            + "outermost.", Id, 1, 10)));

    /// <summary>The schema of the whole stored runbook.</summary>
    public static readonly ObjectShape Runbook = new("A stored runbook.",
    [
        // Runbook-level credentials and network destinations are stored in each step.
        .. RunbookSchemaDefinition.Runbook.Fields.Where(f => f != RunbookSchemaDefinition.ValuesField && f.Name is not ("credentials" or "network"))
            .Select(RequireName).Select(f =>
                f.Shape is ListShape list && list.Item == RunbookSchemaDefinition.Step ? f with { Shape = list with { Item = Step } } : f),
        new FieldShape(EnvironmentValue.StoredField, new ListShape("Values by environment.", Value, 0, MaxArguments)),
        new FieldShape("arguments", new ListShape("The inputs of included runbooks.", Argument, 0, MaxArguments)),
        new FieldShape("uses", new ListShape("The included runbooks.", Use, 0, MaxUses)),
    ]);

    private static FieldShape RequireName(FieldShape field) =>
        field.Name is "runbook_id" or "title" or "name" ? field with { Required = true } : field;

    /// <summary>SQL is stored as a command with one argument, and can be longer than other arguments.</summary>
    private static ValueShape WithLongSql(string name, ValueShape shape) => (name, shape) switch
    {
        ("command" or "rollback", UnionShape union) => union with { Options = [.. union.Options.Select(option => WithLongSql(name, option))] },
        ("rollback", ObjectShape map) => map with { Fields = [.. map.Fields.Select(f => f with { Shape = WithLongSql(f.Name, f.Shape) })] },
        ("command", ListShape { Item: CommandArgumentShape argument } list) =>
            list with { Item = argument with { MaxLength = AdHocCommand.MaxSqlLength } },
        _ => shape,
    };

    private static FieldShape WithLongName(FieldShape field) =>
        field is { Name: "id" or "name", Shape: TextShape { MaxLength: < MaxNameLength } text }
            ? field with { Shape = text with { MaxLength = MaxNameLength } }
            : field;
}
