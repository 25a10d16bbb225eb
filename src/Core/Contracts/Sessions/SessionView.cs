using Cavra.Actors.Runbooks;
using System.Text.Json.Serialization;
using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Sessions;

/// <summary>The session of the API, field for field.</summary>
[GenerateSerializer, Alias("cavra.session-view"), Immutable]
public sealed record SessionView
{
#pragma warning disable CS1591 // The OpenAPI document describes each field under the same name.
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

    /// <summary>The runbook's title (additive).</summary>
    [Id(25)] public string? Title { get; init; }

    /// <summary>In plain words, why the session is where it is (additive).</summary>
    [Id(26)] public string? Detail { get; init; }

    /// <summary>The break-glass that it was started under or that decided one of its gates (additive).</summary>
    [Id(27), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? BreakGlass { get; init; }

    /// <summary>What asked for it and why; absent for a person who gave no reason (additive).</summary>
    [Id(28), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionOrigin? Origin { get; init; }

    /// <summary>The inputs that it was started with; absent in lists, and when there were none or very long ones (additive).</summary>
    [Id(29), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GivenInputs? Inputs { get; init; }

    /// <summary>
    /// Who requested it in which groups, and on which hosts it acts, as it was when it was planned; absent in lists, and from runs of earlier
    /// releases (additive).
    /// </summary>
    [Id(32), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunFacts? Facts { get; init; }

    /// <summary>The repository that brought the runbook's version; absent when a person stored it (additive).</summary>
    [Id(41), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunbookOrigin? RunbookOrigin { get; init; }

    /// <summary>The investigation or paused run that it belongs to; absent for a run of its own (additive).</summary>
    [Id(40), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionId? ParentId { get; init; }

    /// <summary>In lists only: where a failed session went wrong (additive).</summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunFailure? Failure { get; init; }

    /// <summary>In lists only: how far it is, also where the steps are left out (additive).</summary>
    [Id(31), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunProgress? Progress { get; init; }

    /// <summary>Somebody asked it to stop, and something of it still runs (additive).</summary>
    [Id(33), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PendingStop? Stopping { get; init; }

    /// <summary>The person who paused or cancelled it, or asked for that; absent when nobody did (additive).</summary>
    [Id(42), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? StoppedBy { get; init; }

    /// <summary>While it is paused: the directives that it accepts, the likeliest first (additive).</summary>
    [Id(43), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<DirectiveView> Directives { get; init; }

    /// <summary>Identifies the open question of a manual step; send it with the answer. Absent while the run asks nothing, and in lists.</summary>
    [Id(50), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public long? QuestionId { get; init; }

    /// <summary>Credentials whose revocation is not confirmed. Absent when there are none, in lists, and for a past moment.</summary>
    [Id(60), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<LeaseGap> LeaseGaps { get; init; }
}

/// <summary>A directive that a paused session accepts.</summary>
/// <param name="Directive">Its name.</param>
/// <param name="Effect">In plain words, what it does.</param>
/// <param name="Steps">The steps that it runs again, goes on without or undoes.</param>
[GenerateSerializer, Alias("cavra.directive-view"), Immutable]
public sealed record DirectiveView(DirectiveKind Directive, string Effect, ImmutableArray<int> Steps);

/// <summary>A pause or rollback that was asked for and waits for what runs.</summary>
/// <param name="Reason">Why it was asked for.</param>
/// <param name="Effect">In plain words, what still happens and what does not begin.</param>
[GenerateSerializer, Alias("cavra.pending-stop"), Immutable]
public sealed record PendingStop(string Reason, string Effect);

/// <summary>The step at which a session failed, and its last words: what its worker said, else the last line that it printed.</summary>
[GenerateSerializer, Alias("cavra.run-failure"), Immutable]
public sealed record RunFailure(int StepNumber, string Name, string? Detail)
{
    /// <summary>How the step ended (additive).</summary>
    [Id(3)] public StepReason? Reason { get; init; }

    /// <summary>Its exit code, when it had one (additive).</summary>
    [Id(4)] public int? ExitCode { get; init; }
}

/// <summary>How far a session is.</summary>
/// <param name="Steps">How many steps it has.</param>
/// <param name="Done">How many of them succeeded or were skipped.</param>
/// <param name="Parts">Its steps in order; neighbours in the same state are one part.</param>
[GenerateSerializer, Alias("cavra.run-progress"), Immutable]
public sealed record RunProgress(int Steps, int Done, ImmutableArray<StepsInState> Parts)
{
    /// <summary>
    /// When its first step began: what was before that was waiting. Null before, and when that step was tried again since (additive).
    /// </summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public DateTimeOffset? BeganAt { get; init; }

    /// <summary>Counts the states of a session's steps, given in order.</summary>
    public static RunProgress Of(IReadOnlyCollection<StepState> states)
    {
        var parts = ImmutableArray.CreateBuilder<StepsInState>();
        foreach (var state in states)
        {
            if (parts.Count > 0 && parts[^1].State == state) parts[^1] = new(state, parts[^1].Count + 1);
            else parts.Add(new(state, 1));
        }

        return new(states.Count, states.Count(s => s is StepState.Succeeded or StepState.Skipped), parts.DrainToImmutable());
    }
}

/// <summary>Steps that follow each other and are in the same state.</summary>
[GenerateSerializer, Alias("cavra.steps-in-state"), Immutable]
public sealed record StepsInState(StepState State, int Count);

/// <summary>A step of the API's session.</summary>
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

    /// <summary>Digest of exactly what runs (additive).</summary>
    [Id(23)] public string? Digest { get; init; }

    /// <summary>Plain words on why it failed or waits (additive).</summary>
    [Id(24)] public string? Detail { get; init; }

    /// <summary>Where it acts, when that is not a private sandbox on the worker (additive).</summary>
    [Id(25), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Connector { get; init; }

    /// <summary>Its hosts and what has become of each (additive).</summary>
    [Id(26), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<HostProgress> Hosts { get; init; }

    /// <summary>How it goes from host to host (additive).</summary>
    [Id(27), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public Rollout? Rollout { get; init; }

    /// <summary>The name by which later steps read what it found (additive).</summary>
    [Id(28), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? StepId { get; init; }

    /// <summary>What it found for later steps (additive).</summary>
    [Id(29), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>The condition under which it runs, when that depends on earlier steps (additive).</summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? When { get; init; }

    /// <summary>Files that it is given (additive).</summary>
    [Id(31), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<InputFile> Files { get; init; }

    /// <summary>What it asks people, in place of a command (additive).</summary>
    [Id(40), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepQuestion? Ask { get; init; }

    /// <summary>What else its runbook says of it, by the name of the field (additive).</summary>
    [Id(32), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> Fields { get; init; }

    /// <summary>Files of it that are stored with the run; those of hosts stand with these (additive).</summary>
    [Id(34), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<KeptFile> KeptFiles { get; init; }
}

/// <summary>How a command runs.</summary>
/// <param name="Timeout">Seconds until the process tree is killed.</param>
/// <param name="Cwd">The working directory inside the sandbox.</param>
/// <param name="Shell">Whether the command is one script for <c>/bin/sh -c</c>.</param>
[GenerateSerializer, Alias("cavra.step-args"), Immutable]
public sealed record StepArgs(int Timeout, string Cwd, bool Shell);

/// <summary>A step's rollback and what became of it.</summary>
[GenerateSerializer, Alias("cavra.rollback-view"), Immutable]
public sealed record RollbackView
{
    [Id(0)] public required StepCommand Command { get; init; }
    [Id(1)] public ImmutableArray<string> Conditions { get; init; } = [];

    /// <summary>Null until it was asked for; then running, succeeded or failed in the step's own words.</summary>
    [Id(2)] public StepState? State { get; init; }
    [Id(3)] public StepOutcome? Outcome { get; init; }
    [Id(4)] public int? ExitCode { get; init; }
    [Id(5)] public string? Digest { get; init; }

    /// <summary>The account that it becomes on its hosts (additive).</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Become { get; init; }

    /// <summary>What a person does in place of a command. While its state is pending, the run waits for the answer (additive).</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public StepQuestion? Ask { get; init; }
}

/// <summary>The end of a step's output.</summary>
[GenerateSerializer, Alias("cavra.step-output-view"), Immutable]
public sealed record StepOutputView(string StdoutTail, string StderrTail, long Bytes, bool Truncated);
#pragma warning restore CS1591
