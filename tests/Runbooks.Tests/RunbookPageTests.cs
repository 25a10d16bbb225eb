using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Checks that docs/reference/runbook.md lists every field that the loader accepts.</summary>
public sealed class RunbookPageTests
{
    [Fact]
    public void RunbookReference_GeneratedFromSchema_MatchesCommittedPage()
    {
        var page = new StringBuilder("""
            # Runbook reference

            This page lists every field of a runbook. Required fields are **bold**. For examples, see [Write a runbook](../guides/writing-runbooks.md).

            This page is generated from the code. A JSON Schema for runbooks is available from `GET /schemas/runbook.schema.json`.

            ## Top-level fields

            These fields appear at the top level of a runbook file. Required fields are **bold**. A dotted name such as `match.service` is a nested
            field. A bold nested field is required only if you set its parent. Step settings such as `hosts`, `become` and `rollout` can also
            appear at the top level, where they set the defaults for all steps.


            """);
        AppendFieldTable(page, RunbookSchemaDefinition.Runbook);
        page.Append("\n## Step fields\n\nThese fields define a step in a runbook. Required fields are **bold**. A name such as `rollback.command` "
            + "is a nested field. A bold nested field is required only if you set its parent.\n\n");
        AppendFieldTable(page, RunbookSchemaDefinition.Step);
        page.Append("\n## Input fields\n\nThese fields define an input, a value supplied when a run starts. Required fields are **bold**.\n\n");
        AppendFieldTable(page, RunbookSchemaDefinition.Input);

        GeneratedDocument.CompareOrWrite("docs/reference/runbook.md", page.ToString()).ShouldBeNull();
    }

    private static void AppendFieldTable(StringBuilder page, ObjectShape shape)
    {
        page.Append("| Field | Type | Description |\n|---|---|---|\n");
        foreach (var field in shape.Fields)
            AppendFieldRows(page, "", field);
    }

    private static void AppendFieldRows(StringBuilder page, string path, FieldShape field)
    {
        var name = field.Required ? $"**`{path}{field.Name}`**" : $"`{path}{field.Name}`";
        // The description of a command is worded as a validation error.
        var description = field.Name == "command"
            ? "The command to run: a script, or a list of arguments that no shell parses."
            : field.Shape.Description.Replace("|", "\\|", StringComparison.Ordinal);
        page.Append(CultureInfo.InvariantCulture, $"| {name} | {DescribeType(field.Shape)} | {description} |\n");
        foreach (var inner in GetNestedFields(field.Shape))
            AppendFieldRows(page, $"{path}{field.Name}.", inner);
    }

    /// <summary>
    /// Returns the fields of a mapping, including a mapping inside a list or union. Steps and inputs are excluded because they have
    /// separate tables.
    /// </summary>
    private static IEnumerable<FieldShape> GetNestedFields(ValueShape shape) => shape switch
    {
        _ when shape == RunbookSchemaDefinition.Step || shape == RunbookSchemaDefinition.Input => [],
        ObjectShape map => map.Fields.Any(f => f.Name == "command" && f.Required) && map.Fields.Length > 10 ? [] : map.Fields,
        ListShape list => GetNestedFields(list.Item),
        UnionShape either => either.Options.SelectMany(GetNestedFields),
        _ => [],
    };

    private static string DescribeType(ValueShape shape) => shape switch
    {
        ChoiceShape choice => string.Join(", ", choice.Choices.Select(c => $"`{c}`")),
        IntegerShape range => string.Create(CultureInfo.InvariantCulture, $"integer from {range.Min} to {range.Max}"),
        NumberShape range => string.Create(CultureInfo.InvariantCulture, $"number from {range.Min} to {range.Max}"),
        CountOrPercentShape => "number or percentage",
        BooleanShape => "boolean",
        DurationShape duration => $"duration from {DurationFormat.Format(duration.Min)} to {DurationFormat.Format(duration.Max)}",
        ListShape list => string.Create(CultureInfo.InvariantCulture, $"list (up to {list.MaxItems} items)"),
        ObjectShape => "mapping",
        DictionaryShape table => string.Create(CultureInfo.InvariantCulture, $"mapping (up to {table.MaxEntries} entries)"),
        UnionShape either => string.Join(" or ", either.Options.Select(DescribeType).Distinct()),
        _ => "string",
    };
}
