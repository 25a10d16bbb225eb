using System.Text.Json.Serialization;
using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Databases;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Sessions;

/// <summary>A run as returned by the API.</summary>
[GenerateSerializer, Alias("cavra.session-view"), Immutable]
public sealed record SessionView
{
    [Id(0)] public required SessionId SessionId { get; init; }
    [Id(1)] public required TenantId TenantId { get; init; }
    [Id(2)] public required string TicketId { get; init; }
    [Id(3)] public required string RunbookId { get; init; }
    [Id(4)] public required int RunbookVersion { get; init; }
    [Id(5)] public required string RunbookDigest { get; init; }
    [Id(6)] public required SessionState State { get; init; }
    [Id(7)] public SessionReason? Reason { get; init; }
    [Id(8)] public required ValidationMode ValidationMode { get; init; }
    [Id(9)] public required TargetEnvironment Environment { get; init; }
    [Id(10)] public required EnvironmentProfile EnvironmentProfile { get; init; }
    [Id(11)] public required string SandboxProfile { get; init; }
    [Id(12)] public TransportChannel? TransportChannel { get; init; }
    [Id(13)] public WorkerId? WorkerId { get; init; }
    [Id(14)] public int? CurrentStep { get; init; }
    [Id(15)] public required long LastEventSeq { get; init; }
    [Id(16)] public int AssignmentRetryCount { get; init; }
    [Id(17)] public string? IdempotencyKey { get; init; }
    [Id(18)] public required string RequestedBy { get; init; }
    [Id(19)] public required DateTimeOffset CreatedAt { get; init; }
    [Id(20)] public DateTimeOffset? StartedAt { get; init; }
    [Id(21)] public DateTimeOffset? CompletedAt { get; init; }
    [Id(22)] public required ImmutableArray<StepView> Steps { get; init; }
    [Id(23)] public ImmutableArray<ApprovalView> Approvals { get; init; } = [];
    [Id(24)] public ImmutableSortedDictionary<int, StepOutputView> Outputs { get; init; } = ImmutableSortedDictionary<int, StepOutputView>.Empty;

    /// <summary>The owner of the service account that requested the run. Absent in lists, and not part of the API.</summary>
    [Id(116), JsonIgnore] public string? RequestedByOwner { get; init; }

    /// <summary>
    /// <c>once</c> if one approval covers the run, or <c>automatic</c> if its preset requires none. Absent if the validation mode applies, and
    /// in lists (additive).
    /// </summary>
    [Id(150), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? EffectiveApprovalMode { get; init; }

    /// <summary>The runbook's title (additive).</summary>
    [Id(25)] public string? Title { get; init; }

    /// <summary>A human-readable explanation of the run's current state (additive).</summary>
    [Id(26)] public string? Detail { get; init; }

    /// <summary>The break-glass under which the run was started or one of its approvals was decided (additive).</summary>
    [Id(27), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? BreakGlass { get; init; }

    /// <summary>The trigger of the run and the reason given for it; absent if a person started the run without a reason (additive).</summary>
    [Id(28), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionOrigin? Origin { get; init; }

    /// <summary>
    /// The inputs that the run was started with; absent in lists, and if there were none or they were too large to store (additive).
    /// </summary>
    [Id(29), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GivenInputs? Inputs { get; init; }

    /// <summary>
    /// The requester's groups and the targeted hosts at planning time; absent in lists and for runs of earlier releases (additive).
    /// </summary>
    [Id(32), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunFacts? Facts { get; init; }

    /// <summary>The repository that the runbook version was synced from; absent if a user saved it (additive).</summary>
    [Id(41), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunbookOrigin? RunbookOrigin { get; init; }

    /// <summary>The parent investigation or paused run; absent for a standalone run (additive).</summary>
    [Id(40), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionId? ParentId { get; init; }

    /// <summary>The step at which a failed run failed. Present only in lists (additive).</summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunFailure? Failure { get; init; }

    /// <summary>The run's progress. Present only in lists, including lists that omit the steps (additive).</summary>
    [Id(31), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunProgress? Progress { get; init; }

    /// <summary>A requested stop that is waiting for running work to finish (additive).</summary>
    [Id(33), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PendingStop? Stopping { get; init; }

    /// <summary>The user who paused or cancelled the run, or requested either; absent if no one did (additive).</summary>
    [Id(42), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? StoppedBy { get; init; }

    /// <summary>For a paused run, the available actions, most likely first (additive).</summary>
    [Id(43), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<DirectiveView> Directives { get; init; }

    /// <summary>Identifies the open question of a manual step; send it with the answer. Absent while the run asks nothing, and in lists.</summary>
    [Id(50), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public long? QuestionId { get; init; }

    /// <summary>Credentials whose revocation is not confirmed. Absent if there are none, in lists, and in historical views.</summary>
    [Id(60), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<LeaseGap> LeaseGaps { get; init; }

    /// <summary>Totals for the whole run. Present only in the brief form of a single run (additive).</summary>
    [Id(70), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunSummary? Summary { get; init; }

    /// <summary>Until when the automatic changes of a finished or paused run can be undone. Omitted if none remain.</summary>
    [Id(151), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? UndoableUntil { get; init; }

    /// <summary>The run that undid this run's automatic changes. Absent in lists and in historical views (additive).</summary>
    [Id(230), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionId? UndoneBy { get; init; }

    /// <summary>The changes that stay. Present only in the first response that starts an undo (additive).</summary>
    [Id(231), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<RemainingChange> NotUndone { get; init; }

    /// <summary>What to check before continuing or rolling back a paused run whose locks were taken over. Otherwise omitted.</summary>
    [Id(160), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? TakeoverWarning { get; init; }

    /// <summary>True while the run waits for a lock that another run holds (additive).</summary>
    [Id(163), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool WaitsForLock { get; init; }

    /// <summary>While the run is queued for its start window, the time at which that opens (additive).</summary>
    [Id(350), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? ScheduledFor { get; init; }

    /// <summary>The latest grant that approved a step of this run. Absent in lists (additive).</summary>
    [Id(170), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public Grant? Grant { get; init; }

    /// <summary>The run's hosts, clusters and databases. Absent if it has none (additive).</summary>
    [Id(440), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<RunTargets> Targets { get; init; }

    /// <summary>The request, its effect, objections and the outcome. Absent if the run has none of them (additive).</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunRecap? Recap { get; init; }

    /// <summary>The event that paused the run, or null if it is not paused. Not part of the API.</summary>
    [Id(161), JsonIgnore] public long? PauseEventId { get; init; }

    /// <summary>The undo for which the cancelled run has kept its locks. Not part of the API.</summary>
    [Id(1460), JsonIgnore] public SessionId? LocksKeptFor { get; init; }

    /// <summary>Whether the run is paused and one of its commands may still be running. Not part of the API.</summary>
    [Id(162), JsonIgnore] public bool HasUnknownOutcome { get; init; }
}

/// <summary>An action that is available for a paused run.</summary>
/// <param name="Directive">The action's name.</param>
/// <param name="Effect">A human-readable description of what the action does.</param>
/// <param name="Steps">The steps that the action retries, skips or rolls back.</param>
[GenerateSerializer, Alias("cavra.directive-view"), Immutable]
public sealed record DirectiveView(DirectiveKind Directive, string Effect, ImmutableArray<int> Steps)
{
    /// <summary>The total number of steps. Present only if the brief form lists just the first steps (additive).</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? StepCount { get; init; }

    /// <summary>
    /// Present if an automatic rollback stopped at a change by somebody else. The step's output shows the difference. To overwrite that change,
    /// send this ID as <c>restore_anyway</c> in a rollback request.
    /// </summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? ConflictId { get; init; }

    /// <summary>The step whose rollback has the conflict.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? ConflictStep { get; init; }

    /// <summary>For a rollback, the latest change that cannot be undone. The rollback pauses there, or passes it if it has reached it.</summary>
    [Id(500), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? IrreversibleStep { get; init; }

    /// <summary>For a retry, true if it repeats only a failed health check, which needs no new approval.</summary>
    [Id(640), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsHealthCheck { get; init; }
}

/// <summary>A requested pause or rollback that is waiting for running work to finish.</summary>
/// <param name="Reason">The reason for the request.</param>
/// <param name="Effect">A human-readable description of what will still run and what will not start.</param>
[GenerateSerializer, Alias("cavra.pending-stop"), Immutable]
public sealed record PendingStop(string Reason, string Effect);

/// <summary>
/// The step at which a run failed. The detail is the worker's error message or, if there is none, the step's last line of output.
/// </summary>
[GenerateSerializer, Alias("cavra.run-failure"), Immutable]
public sealed record RunFailure(int StepNumber, string Name, string? Detail)
{
    /// <summary>The reason the step failed (additive).</summary>
    [Id(3)] public StepReason? Reason { get; init; }

    /// <summary>The step's exit code, if it has one (additive).</summary>
    [Id(4)] public int? ExitCode { get; init; }
}

/// <summary>The progress of a run.</summary>
/// <param name="Steps">The total number of steps.</param>
/// <param name="Done">The number of steps that succeeded or were skipped.</param>
/// <param name="Parts">
/// The step states in order, with consecutive steps in the same state merged into one entry. If a brief list would have more than 20 entries,
/// it has one entry for each state instead.
/// </param>
[GenerateSerializer, Alias("cavra.run-progress"), Immutable]
public sealed record RunProgress(int Steps, int Done, ImmutableArray<StepsInState> Parts)
{
    private const int MaxBriefParts = 20;

    /// <summary>
    /// When the first step started; any earlier time was spent waiting. Null before that step starts and after it is retried (additive).
    /// </summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? BeganAt { get; init; }

    /// <summary>The parts without the previews and checks that Cavra added. Absent if the run has none (additive).</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<StepsInState> WithoutPreviews { get; init; }

    /// <summary>Returns the progress with a bounded number of parts. Failures and skipped steps in a rolling update can create thousands.</summary>
    public RunProgress ToBrief() => this with { Parts = LimitParts(Parts), WithoutPreviews = LimitParts(WithoutPreviews) };

    /// <summary>Summarizes a session's step states, which must be in step order.</summary>
    public static RunProgress FromStepStates(IReadOnlyCollection<StepState> states)
    {
        var parts = ImmutableArray.CreateBuilder<StepsInState>();
        foreach (var state in states)
        {
            if (parts.Count > 0 && parts[^1].State == state) parts[^1] = new(state, parts[^1].Count + 1);
            else parts.Add(new(state, 1));
        }

        return new(states.Count, states.Count(s => s is StepState.Succeeded or StepState.Skipped), parts.DrainToImmutable());
    }

    private static ImmutableArray<StepsInState> LimitParts(ImmutableArray<StepsInState> parts) => parts.IsDefault || parts.Length <= MaxBriefParts
        ? parts
        : [.. parts.GroupBy(p => p.State, (state, group) => new StepsInState(state, group.Sum(p => p.Count)))];
}

/// <summary>A number of steps in the same state.</summary>
[GenerateSerializer, Alias("cavra.steps-in-state"), Immutable]
public sealed record StepsInState(StepState State, int Count);

/// <summary>A step of a run as returned by the API.</summary>
[GenerateSerializer, Alias("cavra.step-view"), Immutable]
public sealed record StepView
{
    [Id(0)] public required int StepNumber { get; init; }
    [Id(1)] public required string Name { get; init; }
    [Id(2)] public required StepPhase Phase { get; init; }
    [Id(3)] public required StepState State { get; init; }
    [Id(4)] public StepReason? Reason { get; init; }
    [Id(5)] public StepOutcome? Outcome { get; init; }
    [Id(6)] public required StepCommand Command { get; init; }
    [Id(7)] public required StepArgs Args { get; init; }
    [Id(8)] public int Attempt { get; init; }
    [Id(9)] public BlastRadius BlastRadius { get; init; }
    [Id(10)] public bool Critical { get; init; }
    [Id(11)] public bool Destructive { get; init; }
    [Id(12)] public bool Irreversible { get; init; }
    [Id(13)] public required string ApprovalPolicy { get; init; }
    [Id(14)] public required string SandboxProfile { get; init; }
    [Id(15)] public ImmutableArray<string> CredentialsUsed { get; init; } = [];
    [Id(16)] public int? ExitCode { get; init; }
    [Id(17)] public long? ExecutionMs { get; init; }
    [Id(18)] public DateTimeOffset? StartedAt { get; init; }
    [Id(19)] public DateTimeOffset? CompletedAt { get; init; }
    [Id(20)] public RollbackView? Rollback { get; init; }
    [Id(21)] public ImmutableArray<string> Targets { get; init; } = [];
    [Id(22)] public ActionBudget? ActionBudget { get; init; }

    /// <summary>The digest of exactly what the step runs (additive).</summary>
    [Id(23)] public string? Digest { get; init; }

    /// <summary>A human-readable explanation of why the step failed or is waiting (additive).</summary>
    [Id(24)] public string? Detail { get; init; }

    /// <summary>The connector that runs the step; absent if the step runs in a private sandbox on the worker (additive).</summary>
    [Id(25), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Connector { get; init; }

    /// <summary>The step's status on each of its hosts (additive).</summary>
    [Id(26), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <inheritdoc cref="PlannedStep.AllHosts"/>
    [JsonIgnore] public ImmutableArray<HostProgress> AllHosts => Hosts.IsDefault ? [] : Hosts;

    /// <summary>The results of a loop's step so far, by host and then by item (additive).</summary>
    [Id(920), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<ItemResult> Items { get; init; }

    /// <summary>How the step is rolled out across its hosts (additive).</summary>
    [Id(27), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public Rollout? Rollout { get; init; }

    /// <summary>The ID that later steps use to read this step's outputs (additive).</summary>
    [Id(28), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? StepId { get; init; }

    /// <summary>The outputs that the step captured for later steps (additive).</summary>
    [Id(29), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>The condition for running the step, if it depends on earlier steps (additive).</summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? When { get; init; }

    /// <summary>The input files passed to the step (additive).</summary>
    [Id(31), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<InputFile> Files { get; init; }

    /// <summary>For a manual step, the question that replaces the command (additive).</summary>
    [Id(40), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepQuestion? Ask { get; init; }

    /// <summary>The step's other runbook fields, by field name (additive).</summary>
    [Id(32), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> Fields { get; init; }

    /// <summary>The step's artifacts. Artifacts collected from a host are listed with that host instead (additive).</summary>
    [Id(34), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<KeptFile> KeptFiles { get; init; }

    /// <summary>The number of hosts in each state. Present only if the response lists just some of the step's hosts (additive).</summary>
    [Id(70), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public HostCounts? HostCounts { get; init; }

    /// <summary>True if the step failed and certainly changed nothing, so that its rollback is skipped (additive).</summary>
    [Id(140), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsUnchanged { get; init; }

    /// <summary>The step's effect on its target, and how it can be reversed (additive).</summary>
    [Id(141), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepEffect? Effect { get; init; }

    /// <summary>True if Cavra added the step to preview a later one (additive).</summary>
    [Id(142), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsPreview { get; init; }

    /// <summary>The step's display name, without its number. Absent if the step is shown by its number (additive).</summary>
    [Id(680), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Label { get; init; }

    /// <summary>For a preview or check that Cavra added, the number of the step that it serves (additive).</summary>
    [Id(681), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? ServesStep { get; init; }

    /// <summary>The <c>step_id</c> of the step that previews this one (additive).</summary>
    [Id(441), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? PreviewId { get; init; }

    /// <summary>The step's changes to shell variables, for the next block of a notebook. Not part of the API.</summary>
    [Id(115), JsonIgnore] public ImmutableArray<ShellState> ShellChanges { get; init; }

    /// <summary>The people who chose the notebook values that the step used. Not part of the API.</summary>
    [Id(116), JsonIgnore] public ImmutableArray<ValueSupplier> Suppliers { get; init; }

    /// <summary>The file that the step transfers. Not included in API responses.</summary>
    [Id(220), JsonIgnore] public FileCopy? Copy { get; init; }

    /// <summary>The requester's files that the step reads. Not included in API responses.</summary>
    [Id(780), JsonIgnore] public Kubernetes.LocalFiles? LocalFiles { get; init; }

    /// <summary>The secret values of the step's SQL. Not included in API responses.</summary>
    [Id(860), JsonIgnore] public Databases.SqlSecrets? SqlSecrets { get; init; }

    /// <summary>Whether the step saves objects for an <see cref="OfferedUndo"/>. Not included in API responses.</summary>
    [Id(781), JsonIgnore] public bool OffersUndo { get; init; }

    /// <inheritdoc cref="PlannedHostChange.Probe"/>
    [Id(290), JsonIgnore] public PlannedProbe? Probe { get; init; }

    /// <summary>What the hosts of an ad hoc change reported before its approval. Omitted for other steps.</summary>
    [Id(540), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public InspectionView? Inspection { get; init; }

    /// <summary>For commands that run host by host: the number of the step that runs the same command on the first host.</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? LineStep { get; init; }

    /// <summary>For a line of a shell, the state after it.</summary>
    [Id(550), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ShellView? Shell { get; init; }

    /// <summary>The changes of another run that the step previews or reverses. Not included in API responses.</summary>
    [Id(117), JsonIgnore] public PlannedUndo? Undo { get; init; }

    /// <summary>The database whose groups can see the step's result. Not included in API responses.</summary>
    [Id(130), JsonIgnore]
    public PlannedDatabase? Database { get; init; }

    /// <summary>True if only the run's requester, its owner, approvers and auditors get the step's output.</summary>
    [Id(1300), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasPrivateOutput { get; init; }

    /// <summary>True if only those people get the step's artifacts.</summary>
    [Id(1301), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool HasPrivateFiles { get; init; }

    /// <summary>The step's target, if it is no host, cluster or database.</summary>
    [Id(900), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public TargetReference? Target { get; init; }
}

/// <summary>The execution settings of a command.</summary>
/// <param name="Timeout">Seconds until the process tree is killed.</param>
/// <param name="Cwd">The working directory inside the sandbox.</param>
/// <param name="Shell">Whether the command is a single script for <c>/bin/sh -c</c>.</param>
[GenerateSerializer, Alias("cavra.step-args"), Immutable]
public sealed record StepArgs(int Timeout, string Cwd, bool Shell);
