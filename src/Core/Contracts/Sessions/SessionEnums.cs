using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>The state of a run.</summary>
[GenerateSerializer, Alias("cavra.session-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<SessionState>))]
public enum SessionState
{
    /// <summary>The run is waiting for a worker.</summary>
    Queued,

    /// <summary>A worker was selected, and the run is waiting for its acknowledgement and pre-flight check.</summary>
    AssigningWorker,

    /// <summary>The run is waiting for an approval.</summary>
    WaitingForApproval,

    /// <summary>The run is executing steps.</summary>
    Executing,

    /// <summary>The run is waiting for an operator to resume, retry, roll back or cancel it.</summary>
    Paused,

    /// <summary>The run is executing rollback commands.</summary>
    Rollback,

    /// <summary>The run finished successfully.</summary>
    Completed,

    /// <summary>The run failed. <see cref="SessionReason"/> gives the cause.</summary>
    Failed,

    /// <summary>The run was cancelled by an operator or a backout.</summary>
    Cancelled,
}

/// <summary>The reason for a run's current state.</summary>
[GenerateSerializer, Alias("cavra.session-reason")]
[JsonConverter(typeof(SnakeCaseEnumConverter<SessionReason>))]
public enum SessionReason
{
    /// <summary>No worker was assigned within the allowed attempts or the queue timeout.</summary>
    FailedAssignment,

    /// <summary>The pre-flight check failed on the last assignment attempt.</summary>
    PreflightFailed,

    /// <summary>A step failed.</summary>
    StepFailed,

    /// <summary>An approval was rejected.</summary>
    Rejected,

    /// <summary>The run's worker was lost.</summary>
    WorkerLost,

    /// <summary>Policy denied a step at run time.</summary>
    PolicyDenied,

    /// <summary>The rollback completed.</summary>
    RolledBack,

    /// <summary>A rollback command failed.</summary>
    RollbackFailed,

    /// <summary>An operator cancelled the run.</summary>
    CancelledByOperator,

    /// <summary>The run was cancelled by an instance-wide backout.</summary>
    Backout,

    /// <summary>A timeout expired.</summary>
    TimedOut,

    /// <summary>The run's start window closed before its first change.</summary>
    WindowMissed,
}

/// <summary>The state of a step.</summary>
[GenerateSerializer, Alias("cavra.step-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<StepState>))]
public enum StepState
{
    /// <summary>The run has not reached the step yet.</summary>
    Pending,

    /// <summary>The step is waiting for approval.</summary>
    AwaitingApproval,

    /// <summary>The step was approved.</summary>
    Approved,

    /// <summary>The step was sent to the worker.</summary>
    Running,

    /// <summary>The step finished with the expected result.</summary>
    Succeeded,

    /// <summary>The step finished with an unexpected result, or its outcome is unknown.</summary>
    Failed,

    /// <summary>The step was rolled back successfully.</summary>
    RolledBack,

    /// <summary>The step did not run because its condition was false.</summary>
    Skipped,
}

/// <summary>The reason a step failed.</summary>
[GenerateSerializer, Alias("cavra.step-reason")]
[JsonConverter(typeof(SnakeCaseEnumConverter<StepReason>))]
public enum StepReason
{
    /// <summary>The command returned an unexpected exit code.</summary>
    ExitCode,

    /// <summary>The step exceeded its timeout, and its process tree was killed.</summary>
    Timeout,

    /// <summary>The output did not match <c>expect</c>.</summary>
    ExpectationFailed,

    /// <summary>The worker was lost, so the outcome is unknown.</summary>
    WorkerLost,

    /// <summary>Policy denied the step.</summary>
    PolicyDenied,

    /// <summary>The command to run differs from the approved command.</summary>
    DigestMismatch,

    /// <summary>The step was stopped by a cancellation.</summary>
    Cancelled,

    /// <summary>The sandbox could not be created.</summary>
    SandboxError,

    /// <summary>A credential was unavailable.</summary>
    CredentialError,

    /// <summary>An approver rejected the step.</summary>
    Rejected,

    /// <summary>A host was unreachable or rejected the login.</summary>
    Unreachable,

    /// <summary>A host presented a key that does not match the inventory.</summary>
    HostKeyChanged,

    /// <summary>The connection to a host was lost while the command was running.</summary>
    ConnectionLost,

    /// <summary>A required value from an earlier step is missing or invalid.</summary>
    ValueMissing,

    /// <summary>A host refused to switch to the step's <c>become</c> user. Nothing ran on that host.</summary>
    BecomeRefused,

    /// <summary>A guarded change was not confirmed, so its host reverted it.</summary>
    GuardReverted,

    /// <summary>A guarded change was not confirmed, and its host failed to revert it.</summary>
    GuardFailed,
}

/// <summary>The effect of a step, as far as it is known.</summary>
[GenerateSerializer, Alias("cavra.step-outcome")]
[JsonConverter(typeof(SnakeCaseEnumConverter<StepOutcome>))]
public enum StepOutcome
{
    /// <summary>The step ran and succeeded.</summary>
    Succeeded,

    /// <summary>The step ran and failed.</summary>
    Failed,

    /// <summary>The step may or may not have run.</summary>
    Unknown,

    /// <summary>The step did not run.</summary>
    NotRun,
}

/// <summary>The runbook phase that a step belongs to.</summary>
[GenerateSerializer, Alias("cavra.step-phase")]
[JsonConverter(typeof(SnakeCaseEnumConverter<StepPhase>))]
public enum StepPhase
{
    /// <summary>A check that runs before the main steps.</summary>
    Precheck,

    /// <summary>A main step.</summary>
    Main,

    /// <summary>A check that runs after the main steps.</summary>
    Postcheck,
}

/// <summary>The potential impact of a step.</summary>
[GenerateSerializer, Alias("cavra.blast-radius")]
[JsonConverter(typeof(SnakeCaseEnumConverter<BlastRadius>))]
public enum BlastRadius
{
    /// <summary>Affects one process or file.</summary>
    Low,

    /// <summary>Affects one service.</summary>
    Medium,

    /// <summary>Affects more than one service and requires two approvals.</summary>
    High,
}

/// <summary>The approval mode, which determines which steps require human approval.</summary>
[GenerateSerializer, Alias("cavra.validation-mode")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ValidationMode>))]
public enum ValidationMode
{
    /// <summary>Every step requires approval.</summary>
    PerStep,

    /// <summary>One approval is required before each phase.</summary>
    PerPhase,

    /// <summary>Only critical steps and steps that do not qualify for auto-approval require approval.</summary>
    CriticalOnly,

    /// <summary>One approval is required after the last step.</summary>
    FinalOnly,
}

/// <summary>An environment combined with a level of strictness.</summary>
[GenerateSerializer, Alias("cavra.environment-profile")]
[JsonConverter(typeof(KebabCaseEnumConverter<EnvironmentProfile>))]
public enum EnvironmentProfile
{
    /// <summary>Production, with the strictest rules.</summary>
    ProdCritical,

    /// <summary>Production, with the standard rules.</summary>
    ProdStandard,

    /// <summary>Staging.</summary>
    StagingStandard,

    /// <summary>Development.</summary>
    DevFlex,
}

/// <summary>The environment that a run targets, as determined by its profile.</summary>
[GenerateSerializer, Alias("cavra.environment")]
[JsonConverter(typeof(SnakeCaseEnumConverter<TargetEnvironment>))]
public enum TargetEnvironment
{
    /// <summary>Development.</summary>
    Dev,

    /// <summary>Staging.</summary>
    Staging,

    /// <summary>Production.</summary>
    Prod,
}

/// <summary>The transport between a run and its worker.</summary>
[GenerateSerializer, Alias("cavra.transport-channel")]
[JsonConverter(typeof(SnakeCaseEnumConverter<TransportChannel>))]
public enum TransportChannel
{
    /// <summary>Direct grain calls from a cluster member that has the <c>worker</c> role.</summary>
    Grain,

    /// <summary>The worker port, using a WebSocket or long polling.</summary>
    Websocket,

    /// <summary>The server's in-process engine.</summary>
    InProcess,
}

/// <summary>The action to take when a step fails.</summary>
[GenerateSerializer, Alias("cavra.on-failure")]
[JsonConverter(typeof(SnakeCaseEnumConverter<OnFailure>))]
public enum OnFailure
{
    /// <summary>Roll back, then mark the run as failed.</summary>
    Rollback,

    /// <summary>Pause the run and wait for an operator.</summary>
    Pause,

    /// <summary>Mark the run as failed.</summary>
    Fail,

    /// <summary>Continue with the next step. The step remains marked as failed.</summary>
    Continue,
}

/// <summary>How much work a run finishes before it pauses.</summary>
[GenerateSerializer, Alias("cavra.pause-at")]
[JsonConverter(typeof(SnakeCaseEnumConverter<PauseAt>))]
public enum PauseAt
{
    /// <summary>Finish the current step, or only the hosts on which it has started.</summary>
    Step,

    /// <summary>Finish all steps of the current group for the hosts that have started.</summary>
    Host,

    /// <summary>Stop the running command immediately.</summary>
    Now,
}

/// <summary>The action that an operator chooses for a paused run.</summary>
[GenerateSerializer, Alias("cavra.directive")]
[JsonConverter(typeof(SnakeCaseEnumConverter<DirectiveKind>))]
public enum DirectiveKind
{
    /// <summary>Retry the failed or rejected step as a new attempt, which requires a new approval.</summary>
    Retry,

    /// <summary>Roll back the executed steps.</summary>
    Rollback,

    /// <summary>Cancel the run.</summary>
    Cancel,

    /// <summary>Continue with the next step.</summary>
    Resume,
}
