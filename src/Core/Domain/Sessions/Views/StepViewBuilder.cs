using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Policy.Plans.Decisions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Builds the API representation of a step from its plan and its result.</summary>
public static class StepViewBuilder
{
    /// <summary>
    /// Builds a step view from the planned step and its row. Rows contain no hosts, outputs or failure details, so the view omits them.
    /// </summary>
    public static StepView BuildStepView(
        PlannedStep planned, StepRow row, StepLabeler labels, PreviewCoverage preview = PreviewCoverage.Unknown) =>
        new()
        {
            StepNumber = planned.Number,
            StepId = planned.StepId,
            LineStep = planned.Repeat?.LineStep,
            Name = planned.Name,
            Label = labels.FindLabel(planned),
            ServesStep = labels.FindServedStep(planned),
            Phase = planned.Phase,
            State = row.State,
            Reason = row.Reason,
            Outcome = row.Outcome,
            Command = planned.GetDisplayCommand(),
            Ask = planned.Question,
            When = planned.Condition,
            Args = new(planned.TimeoutSeconds, planned.WorkingDirectory, planned.Command.Shell),
            Attempt = row.Attempt,
            BlastRadius = planned.BlastRadius,
            Critical = planned.Critical,
            Destructive = planned.Destructive,
            Irreversible = planned.Irreversible,
            ApprovalPolicy = planned.ApprovalPolicy,
            SandboxProfile = planned.SandboxProfile,
            CredentialsUsed = row.CredentialsUsed,
            ExitCode = row.ExitCode,
            ExecutionMs = row.ExecutionMs,
            StartedAt = row.StartedAt,
            CompletedAt = row.CompletedAt,
            Rollback = planned.Rollback is { } rollback ? BuildRollbackView(planned, rollback, row) : null,
            Targets = planned.Targets,
            ActionBudget = planned.ActionBudget,
            Digest = planned.Digest,
            Connector = planned.Connector,
            Rollout = RepeatedStepMerger.GetDisplayedRollout(planned),
            Files = planned.Files,
            Effect = StepEffectAnalyzer.Describe(planned, preview),
            IsPreview = PhraseFallback.IsPreviewStepName(planned.Name),
            PreviewId = planned.Preview?.PreviewStepId,
            Copy = planned.Copy,
            LocalFiles = planned.Cluster?.Files,
            SqlSecrets = planned.Database?.Secrets,
            OffersUndo = planned.OfferedUndo is not null,
            Probe = planned.HostChange?.Probe,
            Undo = planned.Undo,
            Database = planned.Database,
            Target = planned.WorkerTarget?.ToReference(),
            HasPrivateOutput = planned.HasPrivateOutput,
            HasPrivateFiles = planned.HasPrivateFiles,
            Fields = PlannedStepFields.GetDisplayValues(planned),
        };

    private static RollbackView BuildRollbackView(PlannedStep planned, RollbackAction rollback, StepRow row) => new()
    {
        Command = planned.GetDisplayRollback()!.Command,
        Ask = rollback.Question,
        Conditions = rollback.Conditions.IsDefault ? [] : rollback.Conditions,
        State = row.State == StepState.RolledBack ? StepState.Succeeded : null,
        Outcome = row.State == StepState.RolledBack ? StepOutcome.Succeeded : null,
        Digest = planned.RollbackDigest,
        Become = rollback.Become,
        Automatic = rollback.Automatic,
    };
}
