using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>
/// Defines every runbook field and its limits. This is the single source for both the loader's validation and <c>runbook.schema.json</c>.
/// </summary>
internal static class RunbookSchemaDefinition
{
    /// <summary>The maximum number of steps across all phases.</summary>
    public const int MaxSteps = 200;

    private const int MaxInputs = 64;

    private const string RunbookIdPattern = "^[A-Za-z0-9][A-Za-z0-9._-]*$";
    private const string RunbookIdDescription = "a letter or digit followed by letters, digits, dots, dashes or underscores";
    private const string EnvironmentDescription = "dev, staging or prod";

    private static readonly ValueShape InputValue = new CommandArgumentShape("A value.", 32 * 1024);

    /// <summary>The schema of a value passed to an input: a scalar or a list.</summary>
    public static readonly ValueShape ScalarOrListValue = new UnionShape(
        "A single value, or a list of items for a list input.",
        new ListShape("Items.", InputValue, 0, ListInputExpander.MaxItems),
        InputValue
    );

    /// <summary>One value field for each environment.</summary>
    public static readonly FieldShape[] PerEnvironmentFields =
        [.. Enum.GetValues<TargetEnvironment>().Select(e => new FieldShape(e.ToWireName(), ScalarOrListValue))];

    /// <summary>The <c>values</c> field. Each entry has one value for all environments, or one value per environment.</summary>
    public static readonly FieldShape ValuesField = new(
        EnvironmentValue.Field,
        new DictionaryShape(
            "Values that differ between environments, used as {{values.NAME}}.",
            new UnionShape("One value for all environments, or one value per environment.", new ObjectShape(
                "The value for each environment.", PerEnvironmentFields), ScalarOrListValue),
            MaxInputs,
            StepFieldSchemas.CreateIdentifierShape("The name of the value. Steps refer to it as {{values.NAME}}.")
        )
    );

    private static readonly FieldShape OpenPointsField = new(
        ImportOpenPoints.Field,
        new ListShape(
            "Items that could not be converted during import and that affect how the runbook runs. Before you save the runbook, fix each item and remove it from this list.",
            new TextShape("The unresolved item and how to resolve it.", ImportOpenPoints.MaxLength),
            0,
            ImportOpenPoints.MaxCount
        )
        {
            AllowsMissingValue = true,
        }
    );

    private static readonly ValueShape Outputs = new DictionaryShape(
        "The outputs returned to a runbook that includes this one. Each entry maps a name to a step output template.",
        new TextShape(
            "A step output, as {{steps.ID.NAME}}.",
            StoredRunbookSchemaDefinition.MaxNameLength,
            @"^\{\{ *steps\.[A-Za-z0-9_]+\.[A-Za-z0-9_]+ *\}\}$",
            "the output of one step, as {{steps.ID.NAME}}"
        ),
        32,
        StepFieldSchemas.CreateIdentifierShape("The output name. A parent runbook refers to it as {{steps.ID.NAME}}, where ID identifies "
            + "the step that includes this runbook.")
    );

    private static readonly FieldShape[] CommonStepFields = [.. StepFieldDefinitions.All.Where(f => !f.IsStoredOnly).Select(f => f.Schema),
        OpenPointsField];

    public static readonly ObjectShape Step = new("A step: a command, an included runbook, a loop or a rolling update.",
    [
        .. CommonStepFields,
        new FieldShape("use",
            new TextShape("The runbook whose steps are included here. Use instead of 'command'.", 128, RunbookIdPattern, RunbookIdDescription)),
        new FieldShape("with", new DictionaryShape("The inputs to pass to the included runbook.", ScalarOrListValue, MaxInputs)),
        new FieldShape(
            StepWave.Field,
            new ListShape(
                "The steps of a loop, which run for one item at a time, or without 'for_each' those of a rolling update, which run on one "
                    + "batch (wave) of hosts at a time. Use instead of 'command'.",
                new ObjectShape("A nested step.", [.. CommonStepFields.Where(f => f.Name is not ("ask" or "answers" or "by"))])
                {
                    Substitutes = [DatabaseStepFields.Substitute],
                },
                1,
                MaxSteps
            )
        ),
    ])
    {
        Substitutes =
        [
            new("ask", "command", ExclusiveFields: ["answers", "by"],
                SharedFields: ["name", "description", "id", "when", "outputs", "timeout", "on_failure", "rollback", ImportOpenPoints.Field],
                    "A manual step does not run a command."),
            new("use", "command", ExclusiveFields: ["with"], SharedFields: ["name", "id", "when", ImportOpenPoints.Field],
                "A step that includes a runbook takes its other settings from the included runbook."),
            new(StepWave.Field, "command", ExclusiveFields: [],
                SharedFields: ["name", "when", "hosts", "rollout", "lock", "become", StepLoop.Field, FailureField.Name, ImportOpenPoints.Field],
                "In a loop or a rolling update, set all other fields on the nested steps."),
            DatabaseStepFields.Substitute,
        ],
    };

    public static readonly ObjectShape Input = new(
        "A runbook input.",
        new FieldShape("name", StepFieldSchemas.CreateIdentifierShape("The input name. Steps refer to it as {{inputs.name}}."), true),
        new FieldShape("type", new ChoiceShape(
            "The input type. Default: string.", "string", "integer", "number", "boolean", "hosts", "list", "file")),
        new FieldShape("required", new BooleanShape(
            "Whether every run needs a value. Without this field or a default, only a run whose changes use the input needs one.")),
        new FieldShape("secret", new BooleanShape("Whether the value is sealed and masked. Default: true for a name such as password or api_token.")),
        new FieldShape(
            "default",
            ScalarOrListValue with { Description = "The default value, or the default items for a list input." }
        ),
        new FieldShape("pattern", new TextShape("A regular expression that the whole value must match.", 1024)),
        new FieldShape("enum", new ListShape("The allowed values.", InputValue, 1, 100)),
        new FieldShape("max_length", new IntegerShape("The maximum length of the value.", 1, 32 * 1024)),
        new FieldShape("description", new TextShape("A description shown to the operator.", 2000, Multiline: true)));

    /// <summary>The schema of the whole runbook document.</summary>
    public static readonly ObjectShape Runbook = new("A Cavra runbook.",
    [
        new FieldShape(
            "runbook_id",
            new TextShape("A stable, unique ID. Cavra adds the prefix rb- if it is missing. Default: the file name.", RunbookIds.MaxLength,
                RunbookIdPattern, RunbookIdDescription)
        ),
        new FieldShape("title", new TextShape("A one-line title. Default: the words of the ID.", 200)),
        new FieldShape("description", new TextShape("A longer description of the runbook.", 8000, Multiline: true)),
        OpenPointsField,
        new FieldShape("owner", new TextShape("The group that owns the runbook.", 128)),
        new FieldShape("tags", new ListShape(
            "Tags that group the runbook in the catalog, such as database or tls.",
            new TextShape("A tag.", 64, "^[a-z0-9][a-z0-9._/-]*$", "a tag of lowercase letters, digits, dots, dashes, underscores and slashes"),
            0, 20, Unique: true)),
        new FieldShape(
            "match",
            new ObjectShape(
                "The criteria that Cavra uses to select this runbook for a ticket.",
                new FieldShape("ticket_prefix", new TextShape("The prefix of the ticket ID.", 64)),
                new FieldShape("service", new TextShape("The ticket's service.", 128))
            )
        ),
        new FieldShape(
            "environments",
            new ListShape("The environments that the runbook can run in. Default: all.",
                new ChoiceShape(EnvironmentDescription, "dev", "staging", "prod"), 1, 3, Unique: true)
        ),
        new FieldShape("profile", new ChoiceShape("Runs in prod always use this profile.", "prod-critical")),
        new FieldShape("inputs", new ListShape("The inputs that the operator provides when starting a run.", Input, 0, MaxInputs)),
        ValuesField,
        new FieldShape("worker_requirements", new ObjectShape("The requirements that a worker must meet.",
            new FieldShape("capabilities", new ListShape(
                "The capabilities that the worker must have.", new TextShape("A capability.", 64), 0, 32, Unique: true)),
            new FieldShape("network_segment", new TextShape("The network segment that the worker must be in, or 'any'.", 128)),
            new FieldShape("max_latency_ms", new IntegerShape("The maximum round-trip time to the worker, in milliseconds.", 1, 600_000)))),
        .. StepFieldDefinitions.All.Where(f => f.IsShared).Select(f => f.Schema),
        new FieldShape("prechecks", new ListShape("Checks that run before the main steps.", Step, 0, MaxSteps)),
        new FieldShape("steps", new ListShape("The main steps.", Step, 1, MaxSteps), true),
        new FieldShape("postchecks", new ListShape("Checks that run after the main steps.", Step, 0, MaxSteps)),
        new FieldShape("outputs", Outputs),
    ]);
}
