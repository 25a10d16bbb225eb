using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Workers;

/// <summary>
/// Decides whether a worker that is written from <c>docs/reference/agent-protocol.md</c> can run a plan. Each part of a step is compared with
/// a copy that has only the fields listed here, so a step that sets any other field needs the standard worker.
/// </summary>
internal static class CustomWorkerRule
{
    public static bool CanRun(IReadOnlyCollection<PlannedStep> steps) => steps.Count <= SessionPlan.LongPlanThreshold && steps.All(CanRun);

    private static bool CanRun(PlannedStep step) => step == CopyServerFields(step, CopyProtocolFields(step))
        && IsPlain(step.Command)
        && !SqlParameterTypes.HasMarkers(step)
        && (step.Rollback is null || IsPlain(step.Rollback))
        && (step.Template is null || IsPlain(step.Template))
        && (step.Outputs.IsDefault || step.Outputs.All(IsPlain))
        && step.Credentials.All(use => use == new CredentialUse(use.Id, use.Env, use.TtlSeconds))
        && step.AllHosts.SelectMany(host => host.ConnectionChain).All(IsPlain);

    /// <summary>A custom worker implements these, or declines the run in its pre-flight check. A connector has its own capability.</summary>
    private static PlannedStep CopyProtocolFields(PlannedStep step) => new()
    {
        Number = step.Number,
        Name = step.Name,
        Phase = step.Phase,
        Command = step.Command,
        TimeoutSeconds = step.TimeoutSeconds,
        WorkingDirectory = step.WorkingDirectory,
        Rollback = step.Rollback,
        Credentials = step.Credentials,
        Expect = step.Expect,
        Writable = step.Writable,
        Network = step.Network,
        SandboxProfile = step.SandboxProfile,
        EnforceReadOnly = step.EnforceReadOnly,
        ChecksPipelines = step.ChecksPipelines,
        Decision = step.Decision,
        Digest = step.Digest,
        RollbackDigest = step.RollbackDigest,
        Connector = step.Connector,
        Hosts = step.Hosts,
        Rollout = step.Rollout,
        Services = step.Services,
        Outputs = step.Outputs,
        Template = step.Template,
        Values = step.Values,
        HostValues = step.HostValues,
        Loop = step.Loop,
    };

    /// <summary>Only the server acts on these, so a worker can ignore them.</summary>
    private static PlannedStep CopyServerFields(PlannedStep step, PlannedStep copy) => copy with
    {
        StepId = step.StepId,
        Description = step.Description,
        Omitted = step.Omitted,
        BlastRadius = step.BlastRadius,
        Critical = step.Critical,
        Destructive = step.Destructive,
        Idempotent = step.Idempotent,
        Irreversible = step.Irreversible,
        RequiresRollback = step.RequiresRollback,
        MaxRetries = step.MaxRetries,
        RetryBackoffSeconds = step.RetryBackoffSeconds,
        OnFailure = step.OnFailure,
        Targets = step.Targets,
        LockedTargets = step.LockedTargets,
        SkipsLocks = step.SkipsLocks,
        ActionBudget = step.ActionBudget,
        RollbackDecision = step.RollbackDecision,
        ApprovalPolicy = step.ApprovalPolicy,
        Quorum = step.Quorum,
        Wave = step.Wave,
        Repeat = step.Repeat,
        ReadAssumption = step.ReadAssumption,
        IsProvenReadOnly = step.IsProvenReadOnly,
        HasPrivateOutput = step.HasPrivateOutput,
        IsFollow = step.IsFollow,
        IsIncludedCheck = step.IsIncludedCheck,
        IsUnattended = step.IsUnattended,
        DeclinesPreview = step.DeclinesPreview,
        IsCleanup = step.IsCleanup,
        FailsRunAtEnd = step.FailsRunAtEnd,
        PausesBeforeCleanup = step.PausesBeforeCleanup,
        SourceRunbooks = step.SourceRunbooks,
    };

    private static bool IsPlain(StepCommand command) => command.Edit is null && !AdHocScript.IsPromptLine(command);

    private static bool IsPlain(RollbackAction rollback) =>
        rollback == new RollbackAction(rollback.Command, rollback.TimeoutSeconds, rollback.Conditions) && IsPlain(rollback.Command);

    private static bool IsPlain(StepOutputRule output) =>
        output == new StepOutputRule(output.Name, output.File, output.Json, output.Pattern) { Grant = output.Grant };

    private static bool IsPlain(StepTemplate template) => template == new StepTemplate
    {
        Command = template.Command,
        Rollback = template.Rollback,
        When = template.When,
        Inputs = template.Inputs,
        WhenInputs = template.WhenInputs,
        Needs = template.Needs,
        Name = template.Name,
        Cwd = template.Cwd,
    };

    private static bool IsPlain(PlannedHost host) => host == new PlannedHost
    {
        Name = host.Name,
        Address = host.Address,
        Port = host.Port,
        User = host.User,
        KeyCredential = host.KeyCredential,
        HostKeys = host.HostKeys,
        Jump = host.Jump,
        BecomeMethod = host.BecomeMethod,
        BecomeCredential = host.BecomeCredential,
        Labels = host.Labels,
        NetworkSegment = host.NetworkSegment,
    };
}
