using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Defines one field of a runbook step: its schema, how it is read, and how it is written to canonical JSON.</summary>
/// <param name="Name">The field name in a runbook.</param>
/// <param name="Shape">The schema of the allowed values.</param>
/// <param name="Read">Reads the field from a document. If it is absent, the step keeps its default or the runbook-level value.</param>
/// <param name="Write">
/// Writes the field to canonical JSON. A new field must be omitted at its default value, so that existing runbooks keep their digests.
/// </param>
internal sealed record StepField(string Name, Shape Shape, Action<RunbookStep, RawReader> Read, Action<NormalFormWriter, RunbookStep> Write)
{
    private static readonly RunbookStep Default = new();

    public bool IsRequired { get; init; }

    /// <summary>Whether the field can also be set at the runbook level, as a default for all steps.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether the field appears only in canonical JSON and cannot be set by authors.</summary>
    public bool IsStoredOnly { get; init; }

    /// <summary>The <see cref="FormatLevel"/> that a server must support to read this field in a stored runbook.</summary>
    public int Since { get; init; }

    /// <summary>A user-facing description of what the field controls, such as "the hosts". Null if the field cannot contain inputs.</summary>
    public string? Decides { get; init; }

    /// <summary>Gets the field's string values from a step.</summary>
    public Func<RunbookStep, ImmutableArray<string>> Get { get; init; } = static _ => [];

    /// <summary>Replaces the field's string values. The number of values stays the same.</summary>
    public Action<RunbookStep, ImmutableArray<string>> Set { get; init; } = static (_, _) => { };

    /// <summary>
    /// Copies the field's values, after input substitution, to the planned step. Null if <see cref="StepPlanner"/> handles the field
    /// separately or does not need it.
    /// </summary>
    public Func<PlannedStep, ImmutableArray<string>, PlannedStep>? Plan { get; private init; }

    /// <summary>
    /// Gets the values shown in previews, approvals, runs and evidence, which are empty at the field's default. Null if the field is
    /// displayed separately or not at all.
    /// </summary>
    public Func<PlannedStep, ImmutableArray<string>>? Shown { get; init; }

    /// <summary>
    /// Gets the values to include in the step digest if they are more detailed than the displayed values. Null to use the displayed values.
    /// </summary>
    public Func<PlannedStep, ImmutableArray<string>>? Bound { get; init; }

    /// <summary>
    /// The worker capability that this field requires. Workers without it never receive a step that sets the field, and the field is
    /// included in the step digest. Null if workers can ignore the field.
    /// </summary>
    public string? Capability { get; init; }

    /// <summary>Returns a copy of this definition whose values are copied to planned steps after input substitution.</summary>
    /// <param name="plan">Applies the values to a planned step.</param>
    /// <param name="shown">Gets the values to display from a planned step.</param>
    public StepField Planned(Func<PlannedStep, ImmutableArray<string>, PlannedStep> plan, Func<PlannedStep, ImmutableArray<string>> shown) =>
        this with { Plan = plan, Shown = shown };

    public FieldShape Schema => new(Name, Shape, IsRequired) { Since = Since };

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

    /// <summary>Creates a field that holds a number from 0 to 1.</summary>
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
