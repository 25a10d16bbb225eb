using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>One field of a step: what may be written, how it is read, and how the normal form has it.</summary>
/// <param name="Name">Its name in a runbook.</param>
/// <param name="Shape">What it may hold.</param>
/// <param name="Read">Takes it from a document. Absent, the step keeps its default, or what the runbook says for all steps.</param>
/// <param name="Write">Puts it into the normal form; a new one not at its default, so that runbooks without it keep their digest.</param>
internal sealed record StepField(string Name, Shape Shape, Action<RunbookStep, RawReader> Read, Action<NormalFormWriter, RunbookStep> Write)
{
    private static readonly RunbookStep Default = new();

    /// <summary>Whether every step needs it.</summary>
    public bool IsRequired { get; init; }

    /// <summary>Whether a runbook may have it too, for all of its steps.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether only the normal form has it: no author writes it.</summary>
    public bool IsStoredOnly { get; init; }

    /// <summary>The format level that a host must know to read it in a stored runbook (<see cref="FormatLevel"/>).</summary>
    public int Since { get; init; }

    /// <summary>What a value in it decides, in words for people; null when it can hold no input.</summary>
    public string? Decides { get; init; }

    /// <summary>Its texts in a step.</summary>
    public Func<RunbookStep, ImmutableArray<string>> Get { get; init; } = static _ => [];

    /// <summary>Changes its texts, as many as there are.</summary>
    public Action<RunbookStep, ImmutableArray<string>> Set { get; init; } = static (_, _) => { };

    /// <summary>Takes its texts, inputs in place, into the plan. Null: <c>StepPlanner</c> has a rule of its own, or does not need it.</summary>
    public Func<PlannedStep, ImmutableArray<string>, PlannedStep>? Plan { get; private init; }

    /// <summary>
    /// What people see of it in preview, approval, run and evidence; nothing at its default. Null: it has a place of its own there, or is not shown.
    /// </summary>
    public Func<PlannedStep, ImmutableArray<string>>? Shown { get; init; }

    /// <summary>What of it is in the digest, where people see less; null when they see all.</summary>
    public Func<PlannedStep, ImmutableArray<string>>? Bound { get; init; }

    /// <summary>
    /// Capability of a worker that carries it out: others never get such a step, and it is in the step's digest. Null: a worker need not know it.
    /// </summary>
    public string? Capability { get; init; }

    /// <summary>The field in plans, as it is written and with inputs in place.</summary>
    /// <param name="plan">Gives it to a planned step.</param>
    /// <param name="shown">Its texts there, as people see them.</param>
    public StepField Planned(Func<PlannedStep, ImmutableArray<string>, PlannedStep> plan, Func<PlannedStep, ImmutableArray<string>> shown) =>
        this with { Plan = plan, Shown = shown };

    /// <summary>The field in the schema.</summary>
    public FieldShape Schema => new(Name, Shape, IsRequired) { Since = Since };

    /// <summary>A text.</summary>
    public static StepField Text(string name, TextShape shape, Func<RunbookStep, string?> get, Action<RunbookStep, string> set) => new(
        name,
        shape,
        (step, read) =>
        {
            if (read.Text(name) is { } text)
                set(step, text);
        },
        (json, step) => json.Text(name, get(step)))
    {
        Get = step => get(step) is { } text ? [text] : [],
        Set = (step, texts) => set(step, texts[0]),
    };

    /// <summary>A list of texts.</summary>
    public static StepField Texts(
        string name,
        ListShape shape,
        Func<RunbookStep, ImmutableArray<string>> get,
        Action<RunbookStep, ImmutableArray<string>> set
    ) => new(
        name,
        shape,
        (step, read) =>
        {
            if (read.Has(name))
                set(step, read.Texts(name));
        },
        (json, step) => json.Texts(name, get(step)))
    {
        Get = get,
        Set = set,
    };

    /// <summary>Yes or no.</summary>
    public static StepField Flag(string name, string description, Func<RunbookStep, bool> get, Action<RunbookStep, bool> set) => new(
        name,
        new BooleanShape(description),
        (step, read) =>
        {
            if (read.Has(name))
                set(step, read.Bool(name));
        },
        (json, step) =>
        {
            if (get(step) is var value && value != get(Default))
                json.Flag(name, value);
        });

    /// <summary>A number from 0 to 1.</summary>
    public static StepField Fraction(string name, string description, Func<RunbookStep, double> get, Action<RunbookStep, double> set) => new(
        name,
        new NumberShape(description, 0, 1),
        (step, read) =>
        {
            if (read.Number(name) is { } number)
                set(step, number);
        },
        (json, step) =>
        {
            if (get(step) is var value && !value.Equals(get(Default)))
                json.Fraction(name, value);
        });
}
