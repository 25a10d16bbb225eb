using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Defines the schema, reader and canonical JSON writer of a step's <c>outputs</c>.</summary>
internal static class StepOutputFields
{
    public const string ListType = "list";

    private static readonly ChoiceShape TypeShape = new(
        "The value type. Default: string. A command's output can be a list of its lines or matches. The others are for manual steps.",
        "string", "integer", "number", "boolean", ListType);

    /// <summary>The output fields that are allowed only in manual steps.</summary>
    public static readonly FieldShape[] ManualOutputFields =
    [
        new("required", new BooleanShape("Manual steps only. Whether the value is required.")),
        new("default", new CommandArgumentShape("Manual steps only. The default value.", 4096)),
        new("enum", new ListShape("Manual steps only. The allowed values.", new CommandArgumentShape("A value.", 4096), 1, 100)),
        new("max_length", new IntegerShape("Manual steps only. The maximum length of the value.", 1, 4096)),
        new("description", new TextShape("Manual steps only. Help text for the operator who enters the value.", 2000, Multiline: true)),
    ];

    /// <summary>The output fields that are allowed only in command steps.</summary>
    public static readonly FieldShape[] CommandOutputFields =
    [
        new("file", new TextShape("A file in the step's working directory to read instead of standard output.", 128,
            "^[A-Za-z0-9_][A-Za-z0-9._-]*$", "a file name without a directory")),
        new("json", new TextShape("A JSON pointer to the value, such as /items/0/name.", 1024, "^(/|$)", "a JSON pointer that starts with /")),
        new("column", new TextShape("SQL steps only. The result column that has the value. Everyone who can view the run sees it.", 128)),
        new("grant", new ObjectShape("The values for which a standing approval can cover the steps that use this output.",
            new FieldShape("pattern", new TextShape("A regular expression that the whole value, or each item, must match.", 1024), true),
            new FieldShape("max_items", new IntegerShape("The most items that a list can have on one host.", 1, ListInputExpander.MaxItems)))),
    ];

    public static readonly ValueShape OutputShape = new ObjectShape("A value taken from the step's standard output, or entered in a manual step.",
    [
        new("name", StepFieldSchemas.CreateIdentifierShape("The output name. Later steps refer to it as {{steps.ID.NAME}}."), true),
        .. CommandOutputFields,
        new FieldShape("pattern", new TextShape(
            "A regular expression that extracts the value (the first group, if there is one). In a manual step, the entered value must match this expression.", 1024)),
        new("type", TypeShape),
        .. ManualOutputFields,
    ]);

    public static StepOutputRule ReadOutput(RawMap map)
    {
        var reader = new RawMapReader(map);
        return new(reader.GetString("name") ?? "", reader.GetString("file"), reader.GetString("json"), reader.GetString("pattern"))
        {
            IsList = reader.GetString("type") == ListType,
            Column = reader.GetString("column"),
            Grant = reader.GetMap("grant") is { } grant ? new(grant.GetString("pattern") ?? "", grant.GetInt32("max_items")) : null,
        };
    }

    public static void WriteOutput(NormalFormWriter json, StepOutputRule output)
    {
        json.WriteString("name", output.Name);
        json.WriteString("file", output.File);
        json.WriteString("json", output.Json);
        json.WriteString("pattern", output.Pattern);
        json.WriteString("type", output.IsList ? ListType : null);
        json.WriteString("column", output.Column);
        if (output.Grant is { } bounds)
            json.WriteObject("grant", bounds, static (json, grant) =>
            {
                json.WriteString("pattern", grant.Pattern);
                json.WriteInteger("max_items", grant.MaxItems);
            });
    }

    /// <summary>
    /// Reads a step's outputs. Command steps declare extraction rules. Manual steps declare values to enter, in the same form as inputs.
    /// </summary>
    public static void ReadOutputs(RunbookStep step, RawMapReader reader)
    {
        var outputs = reader.GetList("outputs").OfType<RawMap>().ToList();
        if (step.Ask is null)
        {
            step.Outputs = [.. outputs.Select(ReadOutput)];
            return;
        }

        step.Ask = step.Ask with { Values = [.. outputs.Select(RunbookBinder.BindInput)] };
        step.Outputs = step.StepId is null ? [] : ManualStepAnswerValidator.CreateOutputRules(step.Ask);
    }

    public static void WriteOutputs(NormalFormWriter json, RunbookStep step)
    {
        if (step.Ask is { } ask)
            json.WriteObjectArray("outputs", ask.Values, CanonicalRunbookSerializer.WriteInputDeclaration);
        else
            json.WriteObjectArray("outputs", step.Outputs, WriteOutput);
    }
}
