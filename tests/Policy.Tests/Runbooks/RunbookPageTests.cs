using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.Runbooks;

/// <summary>docs/reference/runbook.md has every field that the loader takes.</summary>
public sealed class RunbookPageTests
{
    [Fact]
    public void Page_HasEveryField()
    {
        var page = new StringBuilder("""
            # Runbook reference

            This page lists every field of a runbook. Required fields are **bold**. For examples, see [Write a runbook](../guides/writing-runbooks.md).

            This page is generated from the code. A JSON Schema for runbooks is available from `GET /schemas/runbook.schema.json`.

            ## Top-level fields

            These fields appear at the top level of a runbook file. Required fields are **bold**.


            """);
        Table(page, RunbookShapes.Runbook);
        page.Append("\n## Step fields\n\nThese fields define a step in a runbook. Required fields are **bold**.\n\n");
        Table(page, RunbookShapes.Step);
        page.Append("\n## Input fields\n\nThese fields define an input: a value supplied when a run starts. Required fields are **bold**.\n\n");
        Table(page, RunbookShapes.Input);

        GeneratedDocument.Difference("docs/reference/runbook.md", page.ToString()).ShouldBeNull();
    }

    private static void Table(StringBuilder page, MapShape shape)
    {
        page.Append("| Field | Type | Description |\n|---|---|---|\n");
        foreach (var field in shape.Fields)
            Row(page, "", field);
    }

    private static void Row(StringBuilder page, string path, FieldShape field)
    {
        var name = field.Required ? $"**`{path}{field.Name}`**" : $"`{path}{field.Name}`";
        page.Append(CultureInfo.InvariantCulture, $"| {name} | {Kind(field.Shape)} | {field.Shape.Description.Replace("|", "\\|", StringComparison.Ordinal)} |\n");
        foreach (var inner in Inner(field.Shape))
            Row(page, $"{path}{field.Name}.", inner);
    }

    /// <summary>Fields of a mapping, also where it is one of several choices or in a list; steps and inputs have tables of their own.</summary>
    private static IEnumerable<FieldShape> Inner(Shape shape) => shape switch
    {
        _ when shape == RunbookShapes.Step || shape == RunbookShapes.Input => [],
        MapShape map => map.Fields.Any(f => f.Name == "command" && f.Required) && map.Fields.Length > 10 ? [] : map.Fields,
        ListShape list => Inner(list.Item),
        EitherShape either => either.Options.SelectMany(Inner),
        _ => [],
    };

    private static string Kind(Shape shape) => shape switch
    {
        ChoiceShape choice => string.Join(", ", choice.Choices.Select(c => $"`{c}`")),
        IntegerShape range => string.Create(CultureInfo.InvariantCulture, $"{range.Min} to {range.Max}"),
        NumberShape range => string.Create(CultureInfo.InvariantCulture, $"{range.Min} to {range.Max}"),
        ShareShape => "number or percentage",
        BooleanShape => "boolean",
        DurationShape duration => $"{DurationText.Format(duration.Min)} to {DurationText.Format(duration.Max)}",
        ListShape list => string.Create(CultureInfo.InvariantCulture, $"list (max {list.MaxItems})"),
        MapShape => "mapping",
        TableShape table => string.Create(CultureInfo.InvariantCulture, $"mapping (max {table.MaxEntries})"),
        EitherShape either => string.Join(" or ", either.Options.Select(Kind).Distinct()),
        _ => "string",
    };
}
