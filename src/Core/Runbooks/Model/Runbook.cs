using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>A validated runbook with all defaults applied.</summary>
public sealed record Runbook
{
    /// <summary>The stable ID, in the form <c>rb-...</c>.</summary>
    public required string RunbookId { get; init; }

    public required string Title { get; init; }

    public string? Description { get; init; }

    /// <summary>The group that is responsible for the runbook, or null.</summary>
    public string? Owner { get; init; }

    /// <summary>The tags that group the runbook in the catalog.</summary>
    public ImmutableArray<string> Tags { get; init; } = [];

    /// <summary>The rule that selects this runbook automatically for a ticket, or null if the runbook must be named explicitly.</summary>
    public RunbookMatch? Match { get; init; }

    /// <summary>The environments in which the runbook may run. Defaults to all environments.</summary>
    public required ImmutableArray<TargetEnvironment> Environments { get; init; }

    /// <summary>Whether the runbook, or one that it uses, names the <c>prod-critical</c> profile for its runs in prod.</summary>
    public bool NamesCriticalProfile { get; init; }

    /// <summary>The inputs that an operator supplies when starting a session.</summary>
    public ImmutableArray<InputDeclaration> Inputs { get; init; } = [];

    /// <summary>
    /// The inputs of the runbooks that this runbook uses, with the values that it passes to them. Operators cannot set them. A value can
    /// refer to inputs and to earlier arguments.
    /// </summary>
    public ImmutableArray<InputDeclaration> Arguments { get; init; } = [];

    /// <summary>
    /// The inputs and arguments that have no default and say <c>required: false</c>. They are read from the source, because the stored form
    /// never had that field, and adding it would change the digest.
    /// </summary>
    public ImmutableHashSet<string> OptionalInputs { get; init; } = [];

    /// <summary>Values that differ between environments.</summary>
    public ImmutableArray<EnvironmentValue> Values { get; init; } = [];

    /// <summary>The other runbooks whose steps this runbook includes.</summary>
    public ImmutableArray<RunbookUse> Uses { get; init; } = [];

    /// <summary>The outputs returned to a runbook that uses this runbook.</summary>
    public ImmutableArray<RunbookOutput> Outputs { get; init; } = [];

    public WorkerRequirements WorkerRequirements { get; init; } = new();

    /// <summary>Set before planning, and not stored.</summary>
    public RunIntent Intent { get; init; } = RunIntent.AsWritten;

    /// <summary>The checks that run before the main steps. They are numbered first.</summary>
    public ImmutableArray<RunbookStep> Prechecks { get; init; } = [];

    /// <summary>The main steps. There is always at least one.</summary>
    public required ImmutableArray<RunbookStep> Steps { get; init; }

    /// <summary>The checks that run after the main steps. They are numbered last.</summary>
    public ImmutableArray<RunbookStep> Postchecks { get; init; } = [];

    /// <summary>Returns the inputs and arguments, which a template can refer to as <c>{{inputs.name}}</c>.</summary>
    public ImmutableArray<InputDeclaration> GetAllInputDeclarations() => Inputs.AddRange(Arguments);

    /// <summary>Returns a copy of the runbook with its environment values resolved for one environment.</summary>
    internal Runbook ForEnvironment(TargetEnvironment environment)
    {
        if (Values.IsEmpty)
            return this;
        var texts = Values.Where(v => v.GetInlineValue(environment) is not null)
            .ToDictionary(v => v.Name, v => v.GetInlineValue(environment)!, StringComparer.Ordinal);
        return this with
        {
            Values = [],
            Arguments = [.. Values.Select(v => v.ToInputDeclaration(environment)), .. Arguments],
            Prechecks = [.. Prechecks.Select(s => EnvironmentValue.InlineValues(s, texts))],
            Steps = [.. Steps.Select(s => EnvironmentValue.InlineValues(s, texts))],
            Postchecks = [.. Postchecks.Select(s => EnvironmentValue.InlineValues(s, texts))],
        };
    }

    /// <summary>Enumerates all steps with their phases, in step number order.</summary>
    public IEnumerable<(StepPhase Phase, RunbookStep Step)> EnumerateAllSteps() =>
        Prechecks
            .Select(s => (StepPhase.Precheck, s))
            .Concat(Steps.Select(s => (StepPhase.Main, s)))
            .Concat(Postchecks.Select(s => (StepPhase.Postcheck, s)));
}

/// <summary>
/// The rule that selects a runbook for a ticket, by ticket ID prefix and by service. Each criterion applies only if it is set.
/// </summary>
public sealed record RunbookMatch(string? TicketPrefix, string? Service);
