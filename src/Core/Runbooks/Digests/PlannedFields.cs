using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Digests;

/// <summary>What the table of a step's fields (<c>StepFields</c>) says of plans.</summary>
public static class PlannedFields
{
    private static readonly ImmutableArray<StepField> OfPeople = [.. StepFields.All.Where(f => f.Shown is not null)];
    private static readonly ImmutableArray<StepField> OfWorkers = [.. StepFields.All.Where(f => f.Capability is not null)];
    private static readonly ImmutableArray<StepField> Taken = [.. StepFields.All.Where(f => f.Plan is not null)];

    /// <summary>Capabilities that every worker of this release has.</summary>
    public static ImmutableArray<string> Capabilities { get; } = [.. OfWorkers.Select(f => f.Capability!), KeptFile.PatternCapability];

    /// <summary>Capabilities that the fields of a step ask for.</summary>
    public static IEnumerable<string> Needs(RunbookStep step) => OfWorkers.Where(f => !f.Get(step).IsEmpty).Select(f => f.Capability!)
        // A name with an input counts as extended: its value is not known here.
        .Concat(step.Keep.Any(KeptFile.IsExtended) ? [KeptFile.PatternCapability] : []);

    /// <summary>What people see of a step beside its command and what it reaches, by the name of the field. Default: nothing.</summary>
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

    /// <summary>The planned step with the fields that it takes as they are, inputs in place.</summary>
    internal static PlannedStep Plan(PlannedStep planned, RunbookStep step, IReadOnlyDictionary<string, string> inputs)
    {
        foreach (var field in Taken)
        {
            if (field.Get(step) is { IsEmpty: false } texts)
                planned = field.Plan!(planned, InputSubstitution.Fill(texts, inputs));
        }

        return planned;
    }

    /// <summary>What is wrong with fields of a planned step, now that inputs are in place.</summary>
    internal static IEnumerable<string> Problems(PlannedStep step) =>
        from field in Taken
        let shape = field.Shape as TextShape ?? (field.Shape as ListShape)?.Item as TextShape
        where shape is not null
        from text in field.Shown!(step)
        let problem = ShapeChecker.TextProblem(text, shape with { TakesInputs = false })
        where problem is not null
        select $"{field.Name}: {problem}";

    /// <summary>Nothing for a step without such fields: its digest is the one that earlier releases gave it.</summary>
    internal static void Write(DigestWriter digest, PlannedStep step)
    {
        foreach (var field in OfWorkers)
        {
            if ((field.Bound ?? field.Shown)!(step) is { IsDefaultOrEmpty: false } texts)
                digest.Text(field.Name).Texts(texts);
        }
    }
}
