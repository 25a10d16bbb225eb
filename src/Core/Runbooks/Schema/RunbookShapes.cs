using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Schema;

/// <summary>Every field of a runbook with its bounds: the one source of the loader's checks and of <c>runbook.schema.json</c>.</summary>
internal static class RunbookShapes
{
    /// <summary>Most steps of all phases together.</summary>
    public const int MaxSteps = 200;

    /// <summary>Most inputs of one runbook.</summary>
    private const int MaxInputs = 64;

    private const string RunbookId = "^rb-[A-Za-z0-9][A-Za-z0-9._-]*$";
    private const string RunbookIdWords = "rb- and letters, digits, dot, dash, underscore";
    private const string EnvironmentName = "dev, staging or prod";

    private static readonly Shape InputValue = new WordShape("A value.", 32 * 1024);

    /// <summary>A value that somebody gives to an input.</summary>
    public static readonly Shape GivenValue = new EitherShape(
        "A value; of a list, its items.",
        new ListShape("Items.", InputValue, 0, ListInputs.MostItems),
        InputValue
    );

    /// <summary>One value for each environment.</summary>
    public static readonly FieldShape[] ByEnvironment =
        [.. Enum.GetValues<TargetEnvironment>().Select(e => new FieldShape(e.WireName(), GivenValue))];

    /// <summary>Values as their author writes them: one for all environments, or one for each.</summary>
    public static readonly FieldShape Values = new(
        EnvironmentValue.Field,
        new TableShape(
            "Values that differ between environments, used as {{values.NAME}}.",
            new EitherShape("One value for all environments, or one for each.", new MapShape("By environment.", ByEnvironment), GivenValue),
            MaxInputs,
            StepParts.Name("Name used in {{values.NAME}}.")
        )
    );

    private static readonly FieldShape OpenPoints = new(
        OpenPoint.Field,
        new ListShape(
            "What an import left to a person because it decides what runs. The runbook can be stored when each point is settled and deleted.",
            new TextShape("What is open, and how to settle it.", OpenPoint.MaxLength),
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
        "What a runbook that uses this one gets back: a name, and the template of the step's output that it is.",
        new TextShape(
            "An output of a step, as {{steps.ID.NAME}}.",
            StoredShapes.MaxName,
            @"^\{\{ *steps\.[A-Za-z0-9_]+\.[A-Za-z0-9_]+ *\}\}$",
            "the output of one step, as {{steps.ID.NAME}}"
        ),
        32,
        StepParts.Name("The name, used in {{steps.ID.NAME}} with the id of the step that uses the runbook.")
    );

    private static readonly FieldShape[] OwnFields = [.. StepFields.All.Where(f => !f.IsStoredOnly).Select(f => f.Schema), OpenPoints];

    /// <summary>One step.</summary>
    public static readonly MapShape Step = new("One step: a command, the steps of another runbook, or steps for one host after the other.",
    [
        .. OwnFields,
        new FieldShape("use", new TextShape("In place of a command: the runbook whose steps belong here.", 128, RunbookId, RunbookIdWords)),
        new FieldShape("with", new TableShape("The inputs of the used runbook.", GivenValue, MaxInputs)),
        new FieldShape(
            StepWave.Field,
            new ListShape(
                "In place of a command: steps that are done for as many hosts as may go at once, then for the next ones.",
                new MapShape("One of them.", [.. OwnFields.Where(f => f.Name is not ("ask" or "answers" or "by"))]),
                1,
                MaxSteps
            )
        ),
    ])
    {
        Substitutes =
        [
            new("ask", "command", Own: ["answers", "by"],
                Shared: ["name", "description", "id", "when", "outputs", "timeout", "on_failure", "rollback", OpenPoint.Field], "A person does the rest."),
            new("use", "command", Own: ["with"], Shared: ["name", "id", "when", OpenPoint.Field], "The rest comes with what is used."),
            new(StepWave.Field, "command", Own: [], Shared: ["name", "when", "hosts", "rollout", "lock", OpenPoint.Field], "The rest stands in its steps."),
        ],
    };

    /// <summary>One input.</summary>
    public static readonly MapShape Input = new(
        "One input.",
        new FieldShape("name", StepParts.Name("Name used in {{inputs.name}}."), true),
        new FieldShape("type", new ChoiceShape("Type; string when absent.", "string", "integer", "number", "boolean", "hosts", "list", "file")),
        new FieldShape("required", new BooleanShape("Whether it must be given.")),
        new FieldShape(
            "default",
            GivenValue with { Description = "Value when none is given; of a list, its items." }
        ),
        new FieldShape("pattern", new TextShape("The whole value must match.", 1024)),
        new FieldShape("enum", new ListShape("The allowed values.", InputValue, 1, 100)),
        new FieldShape("max_length", new IntegerShape("Longest value.", 1, 32 * 1024)),
        new FieldShape("description", new TextShape("For people.", 2000, Multiline: true)));

    /// <summary>The document.</summary>
    public static readonly MapShape Runbook = new("A Cavra runbook.",
    [
        new FieldShape(
            "runbook_id",
            new TextShape("Stable id.", 128, RunbookId, RunbookIdWords),
            true
        ),
        new FieldShape("title", new TextShape("One line for people.", 200), true),
        new FieldShape("description", new TextShape("Longer text for people.", 8000, Multiline: true)),
        OpenPoints,
        new FieldShape("owner", new TextShape("The group that answers for it.", 128)),
        new FieldShape(
            "match",
            new MapShape(
                "Which tickets it is derived from.",
                new FieldShape("ticket_prefix", new TextShape("Start of the ticket id.", 64)),
                new FieldShape("service", new TextShape("The ticket's service.", 128))
            )
        ),
        new FieldShape(
            "environments",
            new ListShape("Where it may run; all when absent.", new ChoiceShape(EnvironmentName, "dev", "staging", "prod"), 1, 3, Unique: true)
        ),
        new FieldShape("inputs", new ListShape("What the operator gives at the start.", Input, 0, MaxInputs)),
        Values,
        new FieldShape("worker_requirements", new MapShape("What a worker must offer.",
            new FieldShape("capabilities", new ListShape("All of these.", new TextShape("A capability.", 64), 0, 32, Unique: true)),
            new FieldShape("network_segment", new TextShape("any, or a segment.", 128)),
            new FieldShape("max_latency_ms", new IntegerShape("Ceiling in milliseconds.", 1, 600_000)))),
        .. StepFields.All.Where(f => f.IsShared).Select(f => f.Schema),
        new FieldShape("prechecks", new ListShape("Checks before.", Step, 0, MaxSteps)),
        new FieldShape("steps", new ListShape("The work.", Step, 1, MaxSteps), true),
        new FieldShape("postchecks", new ListShape("Checks after.", Step, 0, MaxSteps)),
        new FieldShape("outputs", Outputs),
    ]);
}
