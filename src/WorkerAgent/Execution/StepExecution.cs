using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Execution.Terminals;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Undo;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>A step or its rollback that has passed all checks and is ready to run.</summary>
internal sealed record StepExecution
{
    internal required StepCommand Command { get; init; }

    /// <summary>The step as defined in the plan, or null for the worker's own commands.</summary>
    internal PlannedStep? Planned { get; init; }

    /// <summary>The run that the step belongs to, or null for the worker's own commands.</summary>
    internal AssignFrame? Assignment { get; init; }

    /// <summary>Whether this is the step's rollback. A rollback runs on every host, even if it fails on some.</summary>
    internal bool IsRollback { get; init; }

    /// <summary>Whether this is the step's preview, which is rerun immediately before the step.</summary>
    internal bool IsPreview { get; init; }

    /// <summary>The target hosts in rollout order. Empty if the step runs on the worker.</summary>
    internal ImmutableArray<PlannedHost> Hosts { get; init; } = [];

    internal required SandboxProfile Profile { get; init; }

    /// <summary>
    /// The folder on the worker that is mounted as <c>/work</c>. It is created on demand and persists between the steps of a session.
    /// </summary>
    internal required string WorkFolder { get; init; }

    internal string Cwd { get; init; } = "/work";

    /// <summary>The time after which the process tree is killed.</summary>
    internal required TimeSpan Timeout { get; init; }

    /// <inheritdoc cref="GracePeriod.Ended"/>
    internal CancellationToken GraceEnded { get; init; }

    /// <summary>Canceled when a stopped step must not use the rest of its grace period.</summary>
    internal CancellationToken KillRequested { get; init; }

    internal ImmutableArray<string> Writable { get; init; } = [];

    /// <summary>The paths of <see cref="Writable"/> that are mounted read-only, because the step is read-only.</summary>
    internal ImmutableArray<string> ReadOnlyPaths { get; init; } = [];

    internal ImmutableArray<string> Network { get; init; } = [];

    internal StepExpectation Expect { get; init; } = new(0, null);

    internal ImmutableDictionary<string, string> Environment { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Environment variables whose values are secrets.</summary>
    internal ImmutableArray<SecretVariable> SecretEnvironment { get; init; } = [];

    internal ImmutableArray<CredentialFile> Credentials { get; init; } = [];

    /// <summary>The changes that the step's approved automatic preview showed. Null until the preview has been repeated.</summary>
    internal IChangePreview? ApprovedPreview { get; init; }

    /// <summary>Gives an estimate more time, because its cluster has answered. Null for other commands.</summary>
    internal Action? ExtendEstimate { get; init; }

    /// <summary>The objects that the step saves on the server. Null unless the step has <c>rollback: auto</c>.</summary>
    internal SavedObjectClient? SavedObjects { get; init; }

    /// <summary>Stores a page of the step's SQL result on the server. Null unless the step has a database.</summary>
    internal Func<SqlResultPage, Task>? SaveResultPage { get; init; }

    /// <summary>The conflict that an operator allowed an automatic rollback to overwrite, or null.</summary>
    internal string? AcceptedConflictId { get; init; }

    /// <summary>Null unless the step has an automatic preview or rollback on hosts.</summary>
    internal HostChangeScope? ChangeScope { get; init; }

    /// <summary>The time after which the files that the command installs must not have changed, or null.</summary>
    internal DateTimeOffset? ApprovalRequestedAt { get; init; }

    /// <summary>The database sessions that approvers saw, or a default array.</summary>
    internal ImmutableArray<string> ApprovedSessions { get; init; }

    /// <summary>Estimates the server's time, because the worker's own clock may be wrong. It lags by the command's delivery time.</summary>
    internal Func<DateTimeOffset>? GetServerTime { get; init; }

    /// <summary>For a preview that is repeated immediately before its step, that step.</summary>
    internal PlannedStep? PreviewedStep { get; init; }

    /// <summary>Provides the SSH certificates for the step's logins. Null if its hosts use stored keys.</summary>
    internal LoginCertificateProvider? Certificates { get; init; }

    /// <summary>Allows the step to share SSH logins with other commands. Null unless the step belongs to an investigation.</summary>
    internal LoginSharingGrant? LoginSharing { get; init; }

    /// <summary>Whether the command must not use an open connection to its host.</summary>
    internal bool NeedsNewLogin { get; init; }

    /// <summary>The step's Kubernetes cluster and its credential. Null if the step has no cluster.</summary>
    internal KubeAccess? Kube { get; init; }

    /// <summary>The step's input files, each made available at the path that its command refers to.</summary>
    internal ImmutableArray<StepInputFile> Files { get; init; } = [];

    /// <summary>The assignment's folder for downloads and temporary copies. It is created on demand and deleted with the assignment.</summary>
    internal string? FilesFolder { get; init; }

    /// <summary>Loads and stores the content of the run's uploads and downloads.</summary>
    internal SavedObjectClient? CopyChunks { get; init; }

    /// <summary>Uploads the step's artifacts. Null if the step saves none.</summary>
    internal ArtifactUploader? Uploader { get; init; }

    /// <summary>The key for the secrets in the step's shell state. Empty if the step shares no state or the server has no key.</summary>
    internal ReadOnlyMemory<byte> ShellStateKey { get; init; }

    /// <summary>Delivers the secrets in the step's shell state and collects its changes. Null if the step shares no state.</summary>
    internal ShellStateTracker? ShellState { get; init; }

    /// <summary>Applies the worker's policy to the step with the secrets in its shell state decrypted.</summary>
    internal Func<PlannedStep, string?> FindSecretDenialReason { get; init; } = static _ => null;

    /// <summary>Returns whether the session is pausing, in which case no further host is started.</summary>
    internal Func<bool> IsPauseRequested { get; init; } = static () => false;

    /// <summary>The steps that precede this one in the plan.</summary>
    internal ImmutableArray<PlannedStep> EarlierSteps { get; init; } = [];

    /// <summary>The steps that follow this one in the plan.</summary>
    internal ImmutableArray<PlannedStep> LaterSteps { get; init; } = [];

    /// <summary>The SSH connections that the rest of the plan may use. If null, every connection is kept for reuse.</summary>
    internal HostConnectionDemand? ConnectionDemand { get; init; }

    /// <summary>Masks secrets in the output. The step's credentials are registered with it.</summary>
    internal Redactor Redactor { get; init; } = new(RedactionRules.BuiltIn);

    /// <summary>Returns the sandbox profile name only, so that secrets are never printed.</summary>
    public override string ToString() => $"{nameof(StepExecution)} {{ {Profile.Name} }}";
}

/// <summary>The result of one step execution.</summary>
internal sealed record StepExecutionResult
{
    internal required StepOutcome Outcome { get; init; }

    internal StepReason? Reason { get; init; }

    internal int? ExitCode { get; init; }

    /// <summary>Whether the host's shell reported that it started the command.</summary>
    internal bool HasStartedOnHost { get; init; }

    /// <summary>Whether the standard output of a command on a host ended before its end mark.</summary>
    internal bool IsOutputCut { get; init; }

    /// <summary>Whether the failed step certainly changed nothing, so that its rollback must not run.</summary>
    internal bool IsUnchanged { get; init; }

    /// <summary>Whether a lockout guard has already closed the host's record of the attempt.</summary>
    internal bool IsRecorded { get; init; }

    /// <inheritdoc cref="HostProgress.IsUndoRefused"/>
    internal bool IsUndoRefused { get; init; }

    /// <inheritdoc cref="HostProgress.IsUndoOffered"/>
    internal bool IsUndoOffered { get; init; }

    /// <summary>Set if the step, or the one that it previews, can run only without its undo.</summary>
    internal UnsavedChange? Unsaved { get; init; }

    internal ChangeFindings? Findings { get; init; }

    /// <inheritdoc cref="HostProgress.UndoObstacle"/>
    internal string? UndoObstacle { get; init; }

    /// <inheritdoc cref="HostProgress.HasPrivateDiff"/>
    internal bool HasPrivateDiff { get; init; }

    /// <inheritdoc cref="HostProgress.HasOnlyPublicFiles"/>
    internal bool HasOnlyPublicFiles { get; init; }

    /// <summary>For a rollback that repeated the failed check, whether that passed.</summary>
    internal bool? HasCheckPassed { get; init; }

    /// <inheritdoc cref="HostProgress.HasOnlyFailedRead"/>
    internal bool HasOnlyFailedRead { get; init; }

    /// <inheritdoc cref="HostProgress.Health"/>
    internal HostHealth? Health { get; init; }

    /// <summary>The parts of the command that started, if it reported them.</summary>
    internal IReadOnlyList<(int Part, int PreviousExitCode)>? ProgressMarks { get; init; }

    /// <summary>Whether an automatic preview may not show every change.</summary>
    internal bool HasPreviewGap { get; init; }

    /// <inheritdoc cref="HostProgress.FollowsStop"/>
    internal bool FollowsStop { get; init; }

    /// <summary>Whether the failed step applied only part of its change, so that the run must pause instead of rolling back.</summary>
    internal bool IsPartial { get; init; }

    /// <summary>Whether all of the step's processes have exited. Only then are its credential leases confirmed as ended.</summary>
    internal bool AllProcessesExited { get; init; } = true;

    /// <summary>The IDs of the credentials that the step held.</summary>
    internal ImmutableArray<string> CredentialIds { get; init; } = [];

    /// <summary>The time from releasing the start barrier until the process tree exited.</summary>
    internal long ExecutionMs { get; init; }

    /// <summary>A human-readable explanation of the result. It never contains a secret.</summary>
    internal string? Detail { get; init; }

    /// <summary>The SSH login of an earlier run that the command used, if any.</summary>
    internal ReusedLogin? ReusedLogin { get; init; }

    internal bool Truncated { get; init; }

    internal long LastStreamSeq { get; init; }

    /// <summary>The redacted tail of standard output.</summary>
    internal string StdoutTail { get; init; } = "";

    /// <summary>The redacted tail of standard error.</summary>
    internal string StderrTail { get; init; } = "";

    /// <summary>The redacted output values for later steps, or a default array if there are none.</summary>
    internal ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>The shell variables that the step changed, with secrets encrypted, or a default array if it saved none.</summary>
    internal ImmutableArray<ShellState> ShellChanges { get; init; }

    /// <summary><see cref="ShellChanges"/> in the form that may be written to disk.</summary>
    internal ImmutableArray<ShellState> EncryptedShellChanges { get; init; }

    /// <summary>The artifacts that the step saved, or a default array if there are none.</summary>
    internal ImmutableArray<KeptFile> Artifacts { get; init; }

    /// <summary>What an automatic preview found. Null for any other command.</summary>
    internal IChangePreview? Preview { get; init; }

    /// <summary>The number of redactions made in the step's output.</summary>
    internal ImmutableArray<RedactionCount> Redactions { get; init; } = [];

    internal static StepExecutionResult CreateNotRun(StepReason reason, string detail) =>
        new() { Outcome = StepOutcome.NotRun, Reason = reason, Detail = detail };
}
