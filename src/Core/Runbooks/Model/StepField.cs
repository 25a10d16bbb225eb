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
internal sealed record StepField(string Name, ValueShape Shape, Action<RunbookStep, RawMapReader> Read, Action<NormalFormWriter, RunbookStep> Write)
{
    private static readonly RunbookStep DefaultStep = new();

    public bool IsRequired { get; init; }

    /// <summary>Whether the field can also be set at the runbook level, as a default for all steps.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether the field appears only in canonical JSON and cannot be set by authors.</summary>
    public bool IsStoredOnly { get; init; }

    /// <summary>A user-facing description of what the field controls, such as "the hosts". Null if the field cannot contain inputs.</summary>
    public string? EffectDescription { get; init; }

    /// <summary>Gets the field's string values from a step.</summary>
    public Func<RunbookStep, ImmutableArray<string>> GetValues { get; init; } = static _ => [];

    /// <summary>Replaces the field's string values. The number of values stays the same.</summary>
    public Action<RunbookStep, ImmutableArray<string>> SetValues { get; init; } = static (_, _) => { };

    /// <summary>
    /// Copies the field's values, after input substitution, to the planned step. Null if <c>StepPlanner</c> handles the field
    /// separately or does not need it.
    /// </summary>
    public Func<PlannedStep, ImmutableArray<string>, PlannedStep>? ApplyToPlan { get; private init; }

    /// <summary>
    /// Gets the values shown in previews, approvals, runs and evidence, which are empty at the field's default. Null if the field is
    /// displayed separately or not at all.
    /// </summary>
    public Func<PlannedStep, ImmutableArray<string>>? GetDisplayValues { get; init; }

    /// <summary>
    /// Gets the values to include in the step digest if they are more detailed than the displayed values. Null to use the displayed values.
    /// </summary>
    public Func<PlannedStep, ImmutableArray<string>>? GetDigestValues { get; init; }

    /// <summary>Whether the step digest includes the field, as it must for every field that a worker acts on.</summary>
    public bool IsInDigest { get; init; }

    /// <summary>Returns a copy of this definition whose values are copied to planned steps after input substitution.</summary>
    /// <param name="applyToPlan">Applies the values to a planned step.</param>
    /// <param name="getDisplayValues">Gets the values to display from a planned step.</param>
    public StepField WithPlanMapping(
        Func<PlannedStep, ImmutableArray<string>, PlannedStep> applyToPlan, Func<PlannedStep, ImmutableArray<string>> getDisplayValues) =>
        this with { ApplyToPlan = applyToPlan, GetDisplayValues = getDisplayValues };

    public FieldShape Schema => new(Name, Shape, IsRequired);

    public static StepField CreateStringField(string name, TextShape shape, Func<RunbookStep, string?> get, Action<RunbookStep, string> set) => new(
        name,
        shape,
        (step, reader) =>
        {
            if (reader.GetString(name) is { } text)
                set(step, text);
        },
        (json, step) => json.WriteString(name, get(step)))
    {
        GetValues = step => get(step) is { } text ? [text] : [],
        SetValues = (step, texts) => set(step, texts[0]),
    };

    public static StepField CreateStringListField(
        string name,
        ListShape shape,
        Func<RunbookStep, ImmutableArray<string>> get,
        Action<RunbookStep, ImmutableArray<string>> set
    ) => new(
        name,
        shape,
        (step, reader) =>
        {
            if (reader.HasField(name))
                set(step, reader.GetStringList(name));
        },
        (json, step) => json.WriteStringArray(name, get(step)))
    {
        GetValues = get,
        SetValues = set,
    };

    public static StepField CreateBooleanField(string name, string description, Func<RunbookStep, bool> get, Action<RunbookStep, bool> set) => new(
        name,
        new BooleanShape(description),
        (step, reader) =>
        {
            if (reader.HasField(name))
                set(step, reader.GetBoolean(name));
        },
        (json, step) =>
        {
            if (get(step) is var value && value != get(DefaultStep))
                json.WriteBoolean(name, value);
        });

    /// <summary>Creates a field that holds a number from 0 to 1.</summary>
    public static StepField CreateFractionField(string name, string description, Func<RunbookStep, double> get, Action<RunbookStep, double> set) =>
        new(
        name,
        new NumberShape(description, 0, 1),
        (step, reader) =>
        {
            if (reader.GetDouble(name) is { } number)
                set(step, number);
        },
        (json, step) =>
        {
            if (get(step) is var value && !value.Equals(get(DefaultStep)))
                json.WriteDouble(name, value);
        });
}
