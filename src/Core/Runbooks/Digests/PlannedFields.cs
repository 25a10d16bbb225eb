using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Digests;

/// <summary>Applies the field definitions in <see cref="StepFields"/> to planned steps: copying, validation, display and hashing.</summary>
public static class PlannedFields
{
    private static readonly ImmutableArray<StepField> OfPeople = [.. StepFields.All.Where(f => f.Shown is not null)];
    private static readonly ImmutableArray<StepField> OfWorkers = [.. StepFields.All.Where(f => f.Capability is not null)];
    private static readonly ImmutableArray<StepField> Taken = [.. StepFields.All.Where(f => f.Plan is not null)];

    /// <summary>The field capabilities that every worker of this release supports.</summary>
    public static ImmutableArray<string> Capabilities { get; } = [.. OfWorkers.Select(f => f.Capability!), KeptFile.PatternCapability];

    /// <summary>Returns the worker capabilities that the step's fields require.</summary>
    public static IEnumerable<string> Needs(RunbookStep step) => OfWorkers.Where(f => !f.Get(step).IsEmpty).Select(f => f.Capability!)
        // An artifact name that contains an input counts as an extended pattern, because the input's value is not known yet.
        .Concat(step.Keep.Any(KeptFile.IsExtended) ? [KeptFile.PatternCapability] : []);

    /// <summary>
    /// Returns the fields to display for a step in addition to its command and the resources that it accesses. Returns a default array if
    /// there are none.
    /// </summary>
    public static ImmutableArray<NamedValue> Shown(PlannedStep step)
    {
        ImmutableArray<NamedValue>.Builder? shown = null;
        foreach (var field in OfPeople)
        {
            if (field.Shown!(step) is { IsDefaultOrEmpty: false } texts)
                (shown ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(new(field.Name, string.Join('\n', texts)));
        }

        if (StepConnectorTable.Of(step).Note(step) is { } note)
            (shown ??= ImmutableArray.CreateBuilder<NamedValue>()).Add(note);
        return shown?.ToImmutable() ?? default;
    }

    /// <summary>Copies fields from the runbook step to the planned step and substitutes input values in them.</summary>
    internal static PlannedStep Plan(PlannedStep planned, RunbookStep step, IReadOnlyDictionary<string, string> inputs)
    {
        foreach (var field in Taken)
        {
            if (field.Get(step) is { IsEmpty: false } texts)
                planned = field.Plan!(planned, InputSubstitution.Fill(texts, inputs));
        }

        return planned;
    }

    /// <summary>Validates the fields of a planned step after input substitution and returns the error messages.</summary>
    internal static IEnumerable<string> Problems(PlannedStep step) =>
        from field in Taken
        let shape = field.Shape as TextShape ?? (field.Shape as ListShape)?.Item as TextShape
        where shape is not null
        from text in field.Shown!(step)
        let problem = ShapeChecker.TextProblem(text, shape with { TakesInputs = false })
        where problem is not null
        select $"{field.Name}: {problem}";

    /// <summary>
    /// Adds the worker fields to the digest. Writes nothing for a step that has none, so its digest matches the one from earlier releases.
    /// </summary>
    internal static void Write(DigestWriter digest, PlannedStep step)
    {
        foreach (var field in OfWorkers)
        {
            if ((field.Bound ?? field.Shown)!(step) is { IsDefaultOrEmpty: false } texts)
                digest.Text(field.Name).Texts(texts);
        }
    }
}
