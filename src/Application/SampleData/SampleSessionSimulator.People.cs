using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.SampleData;

/// <summary>Simulates the approvals and operator actions of a sample session.</summary>
internal sealed partial class SampleSessionSimulator
{
    private static readonly ImmutableArray<string> ApprovalComments =
        ["Looks good", "Checked the dashboards", "Discussed with the team", "Go ahead", "Customer has been notified", "Pre-checks look fine"];

    private static readonly ImmutableArray<string> RejectionComments =
        ["Do not run this until the sale is over", "Wrong host, please check", "Wait for the backup to finish", "Please use the newer runbook"];

    private bool SimulateVotes(Approval approval)
    {
        var (task, audit) = OpenApprovalTask(approval);
        foreach (var voter in SampleUsers.All.Where(p => p.Subject != spec.Requester.Subject).OrderBy(_ => random.Next(int.MaxValue)).ToList())
        {
            if (!ApprovalMachine.IsOpen(task)) break;
            AdvanceClock(20_000, 120_000);
            var comments = spec.IsRejected ? RejectionComments : ApprovalComments;
            var ballot = new ApprovalBallot(voter, !spec.IsRejected, comments[random.Next(comments.Length)], null, task.Request.Digest, TraceId);
            task = ApplyApprovalCommand(task, new ApprovalCommand.Vote(ballot, _now), voter, audit);
        }

        // There are not enough eligible approvers, so advance the clock until the approval expires.
        if (ApprovalMachine.IsOpen(task))
        {
            _now = task.Request.ExpiresAt > _now ? task.Request.ExpiresAt : _now;
            task = ApplyApprovalCommand(task, new ApprovalCommand.Tick(_now), Actor.ForSystem(task.Request.Tenant), audit);
        }

        _approvals.Add((task with { Version = 1 }, audit));
        if (!ApplyInput(new SessionInput.ApprovalUpdated(task), task.Votes is [.., var last] ? last.By : "system"))
            return false;
        return task.State != ApprovalState.Expired || ApplyCommand(new CancelSession("No eligible approver is available") { Actor = spec.Requester });
    }

    /// <summary>Pre-checks are approved during playback, so that the approval left for the user is for the change itself.</summary>
    private bool CoversMainStep(Approval approval) => approval.Request.StepNumbers.Any(n => Current.Plan.Steps[n - 1].Phase == StepPhase.Main);

    /// <summary>Leaves the approval open for real users and releases the worker.</summary>
    private bool LeaveApprovalOpen(Approval approval)
    {
        var (task, audit) = OpenApprovalTask(approval);
        _approvals.Add((task with { Version = 1 }, audit));
        ApplyInput(new SessionInput.ApprovalUpdated(task), "system");
        return ReleaseWorkerAndStop();
    }

    private bool ReleaseWorkerAndStop()
    {
        if (Current.Placement is { HasWorker: true, Assignment: { } assignment })
            ApplyInput(new SessionInput.WorkerReleaseRequested(spec.Worker, assignment, IsStopping: false), "system");
        return false;
    }

    private (Approval Task, List<AuditEntry> Audit) OpenApprovalTask(Approval approval)
    {
        var audit = new List<AuditEntry>();
        var request = approval.Request with { RemindAt = Options.GetApprovalReminderTime(approval.Request.RequestedAt, approval.Request.ExpiresAt) };
        return (ApplyApprovalCommand(null, new ApprovalCommand.Open(request, _now), Actor.ForSystem(request.Tenant), audit), audit);
    }

    private static Approval ApplyApprovalCommand(Approval? task, ApprovalCommand command, Actor actor, List<AuditEntry> audit)
    {
        var events = ApprovalMachine.HandleCommand(task, command).Events;
        var next = ApprovalMachine.ApplyEvents(task, events)!;
        audit.AddRange(ApprovalProjection.BuildAuditEntries(next, events, actor, TraceId, command.Now));
        return next;
    }

    /// <summary>Simulates an operator who answers a step's question, or who retries, rolls back or cancels a paused session.</summary>
    private bool SimulateOperatorAction()
    {
        AdvanceClock(60_000, 900_000);
        var person = SampleUsers.All.First(p => p.Subject != spec.Requester.Subject && p.HasRole("operator"));
        var questionStep = Current.Plan.Steps.FirstOrDefault(s => s.Number >= Current.Cursor && s.Ask is not null);
        if (Current.Reason is null && questionStep is { Ask: { } question })
            return ApplyCommand(
                new AnswerStep { Actor = person, StepNumber = questionStep.Number, Answer = question.Answers is [var first, ..] ? first : null })
                || ApplyCommand(new CancelSession("No longer needed") { Actor = person });
        var shouldRollBack = Current.Plan.Environment != TargetEnvironment.Dev && random.Next(3) == 0;
        return ApplyCommand(shouldRollBack ? new GiveDirective(DirectiveKind.Rollback, "Rolling back until we can investigate") { Actor = person }
                : spec.IsRejected ? new GiveDirective(DirectiveKind.Cancel, "The change was rejected") { Actor = person }
                : new GiveDirective(DirectiveKind.Retry, "Fixed the root cause") { Actor = person })
            || ApplyCommand(new CancelSession("No longer needed") { Actor = person });
    }
}
