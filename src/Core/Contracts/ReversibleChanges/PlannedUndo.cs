using System.Text.Json.Serialization;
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

    /// <summary>The changes of older runs that the step also reverses, newest first. Default: none.</summary>
    [Id(230), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<UndoneSteps> Older { get; init; }

    /// <summary>The changes that earlier steps reverse on the same hosts, which the preview treats as restored. Default: none.</summary>
    [Id(231), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<UndoneSteps> Assumed { get; init; }

    /// <summary>The later restarts and reloads to repeat when the files are restored. Default: none.</summary>
    [Id(232), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<HostChangeItem> Restarts { get; init; }

    /// <summary>
    /// Whether no other step restores anything that the step's services could read. A host then skips their restart if it restores no file. This
    /// only removes an action, so it is not part of the step's digest. Default: false.
    /// </summary>
    [Id(520), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsSelfContained { get; init; }

    /// <summary>
    /// A run that has since undone an older change in the same database or cluster. The step then overwrites no conflict, because that could
    /// bring the change back. This only removes an action, so it is not part of the step's digest.
    /// </summary>
    [Id(521), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionId? EarlierUndo { get; init; }

    /// <summary>The Kubernetes objects that the change of <see cref="EarlierUndo"/> has touched too. Default: any object.</summary>
    [Id(900), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> SharedObjects { get; init; }

    /// <summary>
    /// The steps, as <c>RUN/STEP</c>, whose <see cref="ChangeFindings.Kept"/> objects the requester has selected. It is the default if no step
    /// has an offered undo.
    /// </summary>
    [Id(780), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> DeletesKept { get; init; }

    /// <summary>The later changes on the step's hosts that must outlast it. Default: none.</summary>
    [Id(1440), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<StayingChange> Staying { get; init; }

    /// <summary>Whether the step involves other runs, or repeats restarts.</summary>
    [JsonIgnore]
    public bool IsExtended => !Older.IsDefaultOrEmpty || !Assumed.IsDefaultOrEmpty || !Restarts.IsDefaultOrEmpty || !Staying.IsDefaultOrEmpty;

    /// <summary>Lists all that the step reverses, newest first.</summary>
    public ImmutableArray<UndoneSteps> ListRuns() => [new(Run, RunKey, Steps, ConfirmedSteps), .. Older.IsDefault ? [] : Older];

    /// <summary>Lists the reversed steps, each with the key under which a worker asks for its saved objects.</summary>
    public IEnumerable<(int Key, SessionId Run, int Step)> ListSavedSteps() => ListRuns()
        .SelectMany(run => run.Steps.Select(step => (run.Run, Step: step)))
        .Select((saved, index) => (Older.IsDefaultOrEmpty ? saved.Step : index + 1, saved.Run, saved.Step));
}

/// <summary>Some steps of a finished run that an undo reverses.</summary>
/// <param name="Run">The finished run.</param>
/// <param name="RunKey">The name of that run's directory of saved copies on each host.</param>
/// <param name="Steps">Its steps, newest first.</param>
/// <param name="ConfirmedSteps">Those of the steps that certainly started.</param>
[GenerateSerializer, Alias("cavra.undone-steps"), Immutable]
public sealed record UndoneSteps(SessionId Run, string RunKey, ImmutableArray<int> Steps, ImmutableArray<int> ConfirmedSteps)
{
    /// <summary>Lists what a step reverses, from saved state or with a written rollback.</summary>
    public static ImmutableArray<UndoneSteps> ListForStep(PlannedStep step) => step switch
    {
        { RollbackOf: { } written } => [written],
        { Undo: { } undo, IsDryRun: false } => undo.ListRuns(),
        _ => [],
    };

    /// <summary>Returns the text for step digests, which must never change.</summary>
    public string Format() => $"{Run} {RunKey} {string.Join(',', Steps)} {string.Join(',', ConfirmedSteps)}";
}

/// <summary>A later change on hosts that an undo must not overwrite.</summary>
/// <param name="RunKey">The name of its run's directory of saved copies on each host.</param>
/// <param name="Step">The step of that run.</param>
/// <param name="Hosts">The hosts that have the change.</param>
/// <param name="Paths">The files that it changed, if the undo's user has no saved copies of them.</param>
[GenerateSerializer, Alias("cavra.staying-change"), Immutable]
public sealed record StayingChange(string RunKey, int Step, ImmutableArray<string> Hosts, ImmutableArray<string> Paths)
{
    /// <summary>Returns the text for step digests, which must never change.</summary>
    public string Format() => FormattableString.Invariant($"{RunKey} {Step} {string.Join(',', Hosts)} {string.Join('\t', Paths)}");
}

/// <summary>A change that an undo leaves in place.</summary>
/// <param name="SessionId">The run that made the change.</param>
/// <param name="StepNumber">The step of that run.</param>
/// <param name="Name">The step's name.</param>
/// <param name="Detail">Why the change stays.</param>
[GenerateSerializer, Alias("cavra.remaining-change"), Immutable]
public sealed record RemainingChange(SessionId SessionId, int StepNumber, string Name, string Detail)
{
    /// <summary>The value for <c>also_undo</c>, if the requester can select the change. The copies of a queued line share it (additive).</summary>
    [Id(740), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? SelectionId { get; init; }
}

/// <summary>What an undo would reverse, and what would stay.</summary>
/// <param name="Undone">The names of the changes that are selected, oldest first.</param>
/// <param name="NotUndone">The changes that stay.</param>
public sealed record UndoOffer(ImmutableArray<string> Undone, ImmutableArray<RemainingChange> NotUndone)
{
    /// <summary>All changes, selected or not, oldest first (additive).</summary>
    public ImmutableArray<UndoChoice> Changes { get; init; } = [];
}

/// <summary>A change that an undo can include or leave out.</summary>
/// <param name="SessionId">The run that made the change.</param>
/// <param name="Name">The command or the step's name.</param>
/// <param name="Targets">The hosts, cluster or database that have the change.</param>
/// <param name="IsSelected">Whether the undo would reverse the change.</param>
public sealed record UndoChoice(SessionId SessionId, string Name, ImmutableArray<string> Targets, bool IsSelected)
{
    /// <summary>When the change was made. Absent if its run has not started.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? ChangedAt { get; init; }

    /// <summary>The value for <c>also_undo</c> or <c>leave_out</c>. Absent if the change cannot be undone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? SelectionId { get; init; }

    /// <summary>Why the change stays, which part of it does, or which later change shares its files.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Detail { get; init; }
}

/// <summary>The changes of finished runs that can be undone.</summary>
/// <param name="Title">The finished run's title.</param>
/// <param name="Parts">One part for each step of the new run, in order.</param>
/// <param name="RemainingSteps">The steps with a written rollback or none, whose changes stay.</param>
[GenerateSerializer, Alias("cavra.undoable-changes"), Immutable]
public sealed record UndoableChanges(string Title, ImmutableArray<UndoPart> Parts, ImmutableArray<int> RemainingSteps)
{
    /// <summary>In the undo of a job, the runs with changes that stay.</summary>
    [Id(230)] public ImmutableArray<SessionId> RemainingRuns { get; init; }

    /// <summary>In the undo of a job, what its runs needed from their workers.</summary>
    [Id(231)] public WorkerRequirements? Requirements { get; init; }

    /// <summary>Sentences for approvers about the later changes that stay.</summary>
    [Id(520)] public ImmutableArray<string> Warnings { get; init; }

    /// <summary>The paused run that made the changes. It is cancelled once the undo has been planned.</summary>
    [Id(521)] public PausedRun? PausedRun { get; init; }

    /// <summary>Whether the undo's diff can show piped or uploaded data, or what a private run has written.</summary>
    [Id(1500)] public bool HasPrivateData { get; init; }
}

/// <summary>A run, and the event that started its current pause.</summary>
[GenerateSerializer, Alias("cavra.paused-run"), Immutable]
public sealed record PausedRun(SessionId Id, long PauseEventId);

/// <summary>The changes in one cluster, or those that one user made with the same steps on some hosts.</summary>
/// <param name="Steps">The steps as they ran, without their hosts, newest first.</param>
[GenerateSerializer, Alias("cavra.undo-part"), Immutable]
public sealed record UndoPart(PlannedUndo Undo, ImmutableArray<string> Hosts, ImmutableArray<PlannedStep> Steps)
{
    /// <summary>Steps that may have drained a service that this part interrupts, and that the undo skips. Each is a number and a name.</summary>
    [Id(3)] public ImmutableArray<string> SkippedPreparations { get; init; }

    /// <summary>The runbooks of the steps' runs, whose owners the planner looks up.</summary>
    [Id(230)] public ImmutableArray<SourceRunbook> Runbooks { get; init; }

    /// <summary>Whether the part runs the written rollback of its only step. If it reverses no steps, that is a reload to repeat.</summary>
    [Id(231)] public bool IsWritten { get; init; }
}
