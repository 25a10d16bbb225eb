using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>A runbook as its author wrote it, checked, with every default filled in.</summary>
public sealed record Runbook
{
    /// <summary>Stable id, <c>rb-...</c>.</summary>
    public required string RunbookId { get; init; }

    /// <summary>One line for people.</summary>
    public required string Title { get; init; }

    /// <summary>Longer text for people, or null.</summary>
    public string? Description { get; init; }

    /// <summary>The group that answers for it, or null.</summary>
    public string? Owner { get; init; }

    /// <summary>Which tickets it is derived from, or null when it must be named.</summary>
    public RunbookMatch? Match { get; init; }

    /// <summary>Where it may run. Absent means everywhere.</summary>
    public required ImmutableArray<TargetEnvironment> Environments { get; init; }

    /// <summary>What the operator may or must give at the start.</summary>
    public ImmutableArray<InputDeclaration> Inputs { get; init; } = [];

    /// <summary>
    /// Inputs of the runbooks that this one uses, with the values that it gives them. Nobody else can. A value may name inputs, and arguments before
    /// it.
    /// </summary>
    public ImmutableArray<InputDeclaration> Arguments { get; init; } = [];

    /// <summary>Values that differ between environments.</summary>
    public ImmutableArray<EnvironmentValue> Values { get; init; } = [];

    /// <summary>The runbooks whose steps it holds.</summary>
    public ImmutableArray<RunbookUse> Uses { get; init; } = [];

    /// <summary>What it gives back to a runbook that uses it.</summary>
    public ImmutableArray<RunbookOutput> Outputs { get; init; } = [];

    /// <summary>What a worker must offer.</summary>
    public WorkerRequirements WorkerRequirements { get; init; } = new();

    /// <summary>Checks before; numbered first.</summary>
    public ImmutableArray<RunbookStep> Prechecks { get; init; } = [];

    /// <summary>The work; at least one.</summary>
    public required ImmutableArray<RunbookStep> Steps { get; init; }

    /// <summary>Checks after; numbered last.</summary>
    public ImmutableArray<RunbookStep> Postchecks { get; init; } = [];

    /// <summary>Everything that a template may name as <c>{{inputs.name}}</c>.</summary>
    public ImmutableArray<InputDeclaration> Declared() => Inputs.AddRange(Arguments);

    /// <summary>The runbook for one environment, with the texts of its values.</summary>
    internal Runbook In(TargetEnvironment environment)
    {
        if (Values.IsEmpty)
            return this;
        var texts = Values.Where(v => v.Constant(environment) is not null)
            .ToDictionary(v => v.Name, v => v.Constant(environment)!, StringComparer.Ordinal);
        return this with
        {
            Values = [],
            Arguments = [.. Values.Select(v => v.In(environment)), .. Arguments],
            Prechecks = [.. Prechecks.Select(s => EnvironmentValue.Fill(s, texts))],
            Steps = [.. Steps.Select(s => EnvironmentValue.Fill(s, texts))],
            Postchecks = [.. Postchecks.Select(s => EnvironmentValue.Fill(s, texts))],
        };
    }

    /// <summary>Every step with its phase, in the order in which they are numbered.</summary>
    public IEnumerable<(StepPhase Phase, RunbookStep Step)> Numbered() =>
        Prechecks
            .Select(s => (StepPhase.Precheck, s))
            .Concat(Steps.Select(s => (StepPhase.Main, s)))
            .Concat(Postchecks.Select(s => (StepPhase.Postcheck, s)));
}

/// <summary>Derivation rule: a ticket whose id starts with the prefix, for the service, when given.</summary>
public sealed record RunbookMatch(string? TicketPrefix, string? Service);
