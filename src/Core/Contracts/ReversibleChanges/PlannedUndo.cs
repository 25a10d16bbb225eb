using Cavra.Actors.Identity;

namespace Cavra.Actors.Sessions;

/// <summary>The automatic changes of a finished run that a step reverses, in place of running a command.</summary>
/// <param name="Run">The finished run.</param>
/// <param name="RunKey">The name of that run's directory of saved copies on each host.</param>
/// <param name="Steps">Its steps, newest first.</param>
/// <param name="ConfirmedSteps">Those of the steps that certainly started, so that their saved copies must exist.</param>
[GenerateSerializer, Alias("cavra.planned-undo"), Immutable]
public sealed record PlannedUndo(SessionId Run, string RunKey, ImmutableArray<int> Steps, ImmutableArray<int> ConfirmedSteps)
{
    /// <summary>The runbook ID of runs that undo another run. No stored runbook can use it.</summary>
    public const string RunbookId = "undo";

    /// <summary>The default time for which saved copies are kept.</summary>
    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromDays(7);
}

/// <summary>The changes of a finished run that can be undone.</summary>
/// <param name="Title">The finished run's title.</param>
/// <param name="Parts">One part for each step of the new run, in order.</param>
/// <param name="RemainingSteps">The steps with a written rollback or none, whose changes stay.</param>
[GenerateSerializer, Alias("cavra.undoable-changes"), Immutable]
public sealed record UndoableChanges(string Title, ImmutableArray<UndoPart> Parts, ImmutableArray<int> RemainingSteps)
{
    /// <summary>The finished run's runbook, whose owner the planner looks up. Null if a server of an earlier release sent the request.</summary>
    [Id(3)] public SourceRunbook? Runbook { get; init; }
}

/// <summary>The changes in one cluster, or those that one user made with the same steps on some hosts.</summary>
/// <param name="Steps">The steps as they ran, without their hosts, newest first.</param>
[GenerateSerializer, Alias("cavra.undo-part"), Immutable]
public sealed record UndoPart(PlannedUndo Undo, ImmutableArray<string> Hosts, ImmutableArray<PlannedStep> Steps)
{
    /// <summary>Steps that may have drained a service that this part interrupts, and that the undo skips. Each is a number and a name.</summary>
    [Id(3)] public ImmutableArray<string> SkippedPreparations { get; init; }
}
