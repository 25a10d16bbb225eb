using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Policy.Plans.Decisions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionFold
{
    private static Session ApplyApprovalRequested(Session session, ApprovalRequested e)
    {
        // A run that is queued behind a lock asks for this approval without a worker.
        if (e.Gate == ApprovalGateEvaluator.TakeoverGateIndex) session = EndWorkerSearch(session);
        if (LoopSchedule.FindLoop(session, e.StepNumbers[0]) is { } loop && loop.First == LoopSchedule.FindLoop(session, session.Cursor)?.First)
            session = session with { Cursor = e.StepNumbers[0] };
        if (e.GivesTargetsBack) session = session with { HoldsTargets = false, ActedOn = SessionTargetRules.GetChangedTargets(session) };

        // The approval of a Terraform apply grants no further plans.
        var reads = e.StepNumbers.Any(number => session.Plan.Steps[number - 1].IsCloudChange) ? null : session.Plan.GrantScope;
        var request = BuildApprovalRequest(session, e, e.Gate, e.Attempts) with
        {
            Rules = e.Rules.IsDefault ? [] : e.Rules,
            ExpiresAt = e.ExpiresAt,
            EscalatedFrom = e.EscalatedFrom,
            Worker = e.AssignedWorker,
            RetryReason = session.Steps[e.StepNumbers[0] - 1].RetryReason,
            GrantScope = reads is { Ticket.IsExtension: true } ? null : session.Plan.RequestedGrant ?? reads,
            GrantExtension = e.GrantExtension ?? reads?.GetExtension(),
        };
        return SetGateStepsState(AddApproval(session, new() { Request = request, State = ApprovalState.Pending }), e, StepState.AwaitingApproval);
    }

    private static Session ApplyApprovalResolved(Session session, ApprovalResolved e)
    {
        if (e.Grant is not null) session = session with { Grant = e.Grant };
        if (e.Automatic)
        {
            var request = BuildApprovalRequest(session, e, e.Gate, e.Attempts) with { Automatic = true };
            return SetGateStepsState(
                AddApproval(session, new() { Request = request, State = ApprovalState.Approved, ResolvedAt = e.DecidedAt }), e, StepState.Approved);
        }

        var decided = (session with { BreakGlass = e.BreakGlass ?? session.BreakGlass }).WithApproval(e.ApprovalId, a => a with
        {
            State = e.Approved ? ApprovalState.Approved : ApprovalState.Rejected,
            ResolvedAt = e.DecidedAt,
        });
        return e.Approved ? SetGateStepsState(decided, e, StepState.Approved) : ApplyRejection(decided, e);
    }

    private static Session AddApproval(Session session, Approval approval) => session with { Approvals = session.Approvals.Add(approval) };

    /// <summary>Builds the approval request from the event and the current plan's data for its steps.</summary>
    private static ApprovalRequest BuildApprovalRequest(Session session, GateEvent e, int gate, ImmutableArray<int> attempts)
    {
        var steps = e.StepNumbers.Select(n => session.Plan.Steps[n - 1]).ToArray();
        // Nobody reads an automatic approval, and a large run has one for each step.
        var labels = e is ApprovalResolved { Automatic: true } ? null : session.Labels;
        return new()
        {
            ApprovalId = e.ApprovalId,
            Session = session.Id,
            Tenant = session.Tenant,
            TicketId = session.TicketId,
            RunbookId = session.Plan.RunbookId,
            SourceRunbooks = SourceRunbook.ListIds(steps),
            Title = session.Plan.Title,
            RequestedBy = session.RequestedBy,
            RequestedByOwner = session.RequestedByOwner,
            Origin = session.Origin,
            Environment = session.Plan.Environment,
            Gate = gate,
            StepNumbers = e.StepNumbers,
            Attempts = attempts,
            Commands = [.. steps.Select(s => s.GetDisplayCommand())],
            Steps = [.. BuildApprovalSteps(session, steps, labels)],
            FailureEffect = e is ApprovalResolved { Automatic: true } ? null : FailurePolicyFormatter.Format(session, steps),
            HostOrder = e is ApprovalResolved { Automatic: true } ? null : HostOrderFormatter.Format(session.Plan, steps),
            TimeLimit = e is ApprovalResolved { Automatic: true } ? null : TimeLimitFormatter.Format(steps),
            BlastRadius = steps.Max(s => s.BlastRadius),
            Quorum = e.Quorum,
            Digest = e.Digest,
            RequestedAt = e.OccurredAt,
            ExpiresAt = e.OccurredAt,
        };
    }

    private static IEnumerable<ApprovalStep> BuildApprovalSteps(Session session, PlannedStep[] steps, StepLabeler? labels)
    {
        var repetitions = steps.ToLookup(step => step.Repeat?.First ?? step.Number);
        var unlisted = session.Scripts;
        foreach (var (step, fields) in RepeatedStepMerger.MergeRepeatedSteps(steps))
        {
            var scripts = unlisted.RemoveAll(script => !script.StepNumbers.Contains(step.Number));
            unlisted = unlisted.RemoveRange(scripts);
            var copies = repetitions[step.Repeat?.First ?? step.Number].ToList();
            var worstPreview = copies.Max(one => RunChangeAnalyzer.GetPreviewCoverage(session, one));
            var worstUndo = copies.Find(one => RefusedUndoRules.LacksUndo(session, one)) ?? step;
            var effect = RefusedUndoRules.Apply(StepEffectAnalyzer.Describe(step, worstPreview), session, worstUndo);
            var shown = PreviewFold.AddPrivateList(RefusedUndoRules.Apply(fields, session, worstUndo), session, step);
            yield return ApprovalStep.FromPlannedStep(step, shown, effect) with
            {
                Label = labels?.FindLabel(step),
                Targets = NamespaceLockRules.GetTargets(session, step),
                ServesStep = labels?.FindServedStep(step),
                PreviewedBy = labels?.FindPreviewStep(step),
                Rollback = copies[0].GetDisplayRollback(),
                Inspection = MergeInspections(session, copies),
                Scripts = scripts.IsEmpty ? default : scripts,
            };
        }
    }

    private static InspectionView? MergeInspections(Session session, List<PlannedStep> copies)
    {
        var views = copies.Select(step => PreviewFold.BuildView(session, step) ?? PreviewFold.BuildUndoView(session, step))
            .OfType<InspectionView>().ToList();
        if (views.Count <= 1)
            return views.FirstOrDefault();
        return views[0] with
        {
            State = views.Exists(view => view.State == StepState.Failed) ? StepState.Failed : views[0].State,
            UndoObstacle = views.Find(view => view.UndoObstacle is not null)?.UndoObstacle,
            HasPrivateDiff = views.Exists(view => view.HasPrivateDiff),
            IsCompleteEstimate = views.TrueForAll(view => view.IsCompleteEstimate),
            LaterSteps = [.. views.Skip(1).Select(view => view.StepNumber)],
        };
    }

    /// <summary>Marks the first waiting step as rejected and returns the gate's later steps to pending.</summary>
    private static Session ApplyRejection(Session session, ApprovalResolved e)
    {
        // After a tolerated failure, the cursor is still at the failed step, which a retry would then repeat instead of this one.
        var cursor = e.StepNumbers.FirstOrDefault(number => session.Steps[number - 1].IsAhead, session.Cursor);
        session = session with { Cursor = cursor };
        var isFirst = true;
        return session.WithSteps(e.StepNumbers.AsSpan(), s =>
        {
            if (!s.IsAhead) return s;
            var rejected = isFirst;
            isFirst = false;
            return rejected
                ? s with { State = StepState.Failed, Reason = StepReason.Rejected, Outcome = StepOutcome.NotRun, CompletedAt = e.OccurredAt }
                : s with { State = StepState.Pending };
        });
    }

    private static Session ApplyApprovalExpired(Session session, ApprovalExpired e)
    {
        var updated = session.WithApproval(e.ApprovalId, a =>
            a with
            {
                State = ApprovalState.Expired,
                Reason = e.Reason,
                ResolvedAt = e.OccurredAt,
            }
        );
        return e.Successor is null ? SetGateStepsState(updated, e, StepState.Pending) : updated;
    }

    private static Session SetGateStepsState(Session session, GateEvent e, StepState state) =>
        session.WithSteps(e.StepNumbers.AsSpan(), s => s.IsAhead ? s with { State = state } : s);
}
