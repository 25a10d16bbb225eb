using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Schema;

/// <summary>
/// Defines every runbook field and its limits. This is the single source for both the loader's validation and <c>runbook.schema.json</c>.
/// </summary>
internal static class RunbookShapes
{
    /// <summary>The maximum number of steps across all phases.</summary>
    public const int MaxSteps = 200;

    private const int MaxInputs = 64;

    private const string RunbookId = "^rb-[A-Za-z0-9][A-Za-z0-9._-]*$";
    private const string RunbookIdWords = "rb- followed by letters, digits, dots, dashes or underscores";
    private const string EnvironmentName = "dev, staging or prod";

    private static readonly Shape InputValue = new WordShape("A value.", 32 * 1024);

    /// <summary>The schema of a value passed to an input: a scalar or a list.</summary>
    public static readonly Shape GivenValue = new EitherShape(
        "A single value, or a list of items for a list input.",
        new ListShape("Items.", InputValue, 0, ListInputs.MostItems),
        InputValue
    );

    /// <summary>One value field for each environment.</summary>
    public static readonly FieldShape[] ByEnvironment =
        [.. Enum.GetValues<TargetEnvironment>().Select(e => new FieldShape(e.WireName(), GivenValue))];

    /// <summary>The <c>values</c> field. Each entry has one value for all environments, or one value per environment.</summary>
    public static readonly FieldShape Values = new(
        EnvironmentValue.Field,
        new TableShape(
            "Values that differ between environments, used as {{values.NAME}}.",
            new EitherShape("One value for all environments, or one value per environment.", new MapShape(
                "The value for each environment.", ByEnvironment), GivenValue),
            MaxInputs,
            StepParts.Name("The name of the value. Steps refer to it as {{values.NAME}}.")
        )
    );

    private static readonly FieldShape OpenPoints = new(
        OpenPoint.Field,
        new ListShape(
            "Items that could not be converted during import and that affect how the runbook runs. Resolve and delete each item before you save the runbook.",
            new TextShape("The unresolved item and how to resolve it.", OpenPoint.MaxLength),
            0,
            OpenPoint.Most
        )
        {
            IsOftenEmptied = true,
        }
    )
    {
        Since = FormatLevel.Third,
    };

    private static readonly Shape Outputs = new TableShape(
        "The outputs returned to a runbook that includes this one. Each entry maps a name to a step output template.",
        new TextShape(
            "A step output, as {{steps.ID.NAME}}.",
            StoredShapes.MaxName,
            @"^\{\{ *steps\.[A-Za-z0-9_]+\.[A-Za-z0-9_]+ *\}\}$",
            "the output of one step, as {{steps.ID.NAME}}"
        ),
        32,
        StepParts.Name("The output name. A runbook that includes this one refers to it as {{steps.ID.NAME}}, where ID is the "
            + "ID of the including step.")
    );

    private static readonly FieldShape[] OwnFields = [.. StepFields.All.Where(f => !f.IsStoredOnly).Select(f => f.Schema), OpenPoints];

    public static readonly MapShape Step = new("A step: a command, an included runbook, or a rolling update.",
    [
        .. OwnFields,
        new FieldShape("use", new TextShape("The runbook whose steps are included here. Use instead of 'command'.", 128, RunbookId, RunbookIdWords)),
        new FieldShape("with", new TableShape("The inputs to pass to the included runbook.", GivenValue, MaxInputs)),
        new FieldShape(
            StepWave.Field,
            new ListShape(
                "The steps of a rolling update. They run on one batch (wave) of hosts at a time. Use instead of 'command'.",
                new MapShape("A step of the rolling update.", [.. OwnFields.Where(f => f.Name is not ("ask" or "answers" or "by"))]),
                1,
                MaxSteps
            )
        ),
    ])
    {
        Substitutes =
        [
            new("ask", "command", Own: ["answers", "by"],
                Shared: ["name", "description", "id", "when", "outputs", "timeout", "on_failure", "rollback", OpenPoint.Field],
                    "A manual step does not run a command."),
            new("use", "command", Own: ["with"], Shared: ["name", "id", "when", OpenPoint.Field],
                "The other settings come from the included runbook."),
            new(StepWave.Field, "command", Own: [], Shared: ["name", "when", "hosts", "rollout", "lock", OpenPoint.Field],
                "Set other fields on the nested steps."),
        ],
    };

    public static readonly MapShape Input = new(
        "A runbook input.",
        new FieldShape("name", StepParts.Name("The input name. Steps refer to it as {{inputs.name}}."), true),
        new FieldShape("type", new ChoiceShape(
            "The input type. Default: string.", "string", "integer", "number", "boolean", "hosts", "list", "file")),
        new FieldShape("required", new BooleanShape("Whether the input is required.")),
        new FieldShape(
            "default",
            GivenValue with { Description = "The default value, or the default items for a list input." }
        ),
        new FieldShape("pattern", new TextShape("A regular expression that the whole value must match.", 1024)),
        new FieldShape("enum", new ListShape("The allowed values.", InputValue, 1, 100)),
        new FieldShape("max_length", new IntegerShape("The maximum length of the value.", 1, 32 * 1024)),
        new FieldShape("description", new TextShape("A description shown to the operator.", 2000, Multiline: true)));

    /// <summary>The schema of the whole runbook document.</summary>
    public static readonly MapShape Runbook = new("A Cavra runbook.",
    [
        new FieldShape(
            "runbook_id",
            new TextShape("A stable, unique ID.", 128, RunbookId, RunbookIdWords),
            true
        ),
        new FieldShape("title", new TextShape("A one-line title.", 200), true),
        new FieldShape("description", new TextShape("A longer description of the runbook.", 8000, Multiline: true)),
        OpenPoints,
        new FieldShape("owner", new TextShape("The group that owns the runbook.", 128)),
        new FieldShape(
            "match",
            new MapShape(
                "The tickets that this runbook matches.",
                new FieldShape("ticket_prefix", new TextShape("The prefix of the ticket ID.", 64)),
                new FieldShape("service", new TextShape("The ticket's service.", 128))
            )
        ),
        new FieldShape(
            "environments",
            new ListShape("The environments that the runbook can run in. Default: all.",
                new ChoiceShape(EnvironmentName, "dev", "staging", "prod"), 1, 3, Unique: true)
        ),
        new FieldShape("inputs", new ListShape("The inputs that the operator provides when starting a run.", Input, 0, MaxInputs)),
        Values,
        new FieldShape("worker_requirements", new MapShape("The requirements that a worker must meet.",
            new FieldShape("capabilities", new ListShape(
                "The capabilities that the worker must have.", new TextShape("A capability.", 64), 0, 32, Unique: true)),
            new FieldShape("network_segment", new TextShape("The network segment that the worker must be in, or 'any'.", 128)),
            new FieldShape("max_latency_ms", new IntegerShape("The maximum latency in milliseconds.", 1, 600_000)))),
        .. StepFields.All.Where(f => f.IsShared).Select(f => f.Schema),
        new FieldShape("prechecks", new ListShape("Checks that run before the main steps.", Step, 0, MaxSteps)),
        new FieldShape("steps", new ListShape("The main steps.", Step, 1, MaxSteps), true),
        new FieldShape("postchecks", new ListShape("Checks that run after the main steps.", Step, 0, MaxSteps)),
        new FieldShape("outputs", Outputs),
    ]);
}
