using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.SampleData;

/// <summary>Simulates the approvals and operator actions of a sample session.</summary>
internal sealed partial class Playback
{
    private static readonly ImmutableArray<string> Notes =
        ["Looks good", "Checked the dashboards", "Discussed with the team", "Go ahead", "Customer has been notified", "Pre-checks look fine"];

    private static readonly ImmutableArray<string> Objections =
        ["Not during the sale", "Wrong host, please check", "Wait for the backup to finish", "Please use the newer runbook"];

    private bool Decide(Approval open)
    {
        var (task, audit) = Opened(open);
        foreach (var voter in MadeUpPeople.All.Where(p => p.Subject != run.Requester.Subject).OrderBy(_ => random.Next(int.MaxValue)).ToList())
        {
            if (!ApprovalMachine.IsOpen(task)) break;
            Wait(20_000, 120_000);
            var words = run.IsRejected ? Objections : Notes;
            var ballot = new ApprovalBallot(voter, !run.IsRejected, words[random.Next(words.Length)], null, task.Request.Digest, Trace);
            task = Apply(task, new ApprovalCommand.Vote(ballot, _now), voter, audit);
        }

        // There are not enough eligible approvers, so advance the clock until the approval expires.
        if (ApprovalMachine.IsOpen(task))
        {
            _now = task.Request.ExpiresAt > _now ? task.Request.ExpiresAt : _now;
            task = Apply(task, new ApprovalCommand.Tick(_now), Actor.System(task.Request.Tenant), audit);
        }

        _approvals.Add((task with { Version = 1 }, audit));
        if (!Take(new SessionInput.TaskSeen(task), task.Votes is [.., var last] ? last.By : "system")) return false;
        return task.State != ApprovalState.Expired || Ask(new CancelSession("No eligible approver is available") { Actor = run.Requester });
    }

    /// <summary>Pre-checks are approved during playback, so that the approval left for the user is for the change itself.</summary>
    private bool CoversMainStep(Approval open) => open.Request.StepNumbers.Any(n => Current.Plan.Steps[n - 1].Phase == StepPhase.Main);

    /// <summary>Leaves the approval open for real users and releases the worker.</summary>
    private bool LeaveOpen(Approval open)
    {
        var (task, audit) = Opened(open);
        _approvals.Add((task with { Version = 1 }, audit));
        Take(new SessionInput.TaskSeen(task), "system");
        return LetWorkerGo();
    }

    private bool LetWorkerGo()
    {
        if (Current.Placement is { HasWorker: true, Assignment: { } assignment })
            Take(new SessionInput.WorkerWanted(run.Worker, assignment, IsStopping: false), "system");
        return false;
    }

    private (Approval Task, List<AuditEntry> Audit) Opened(Approval open)
    {
        var audit = new List<AuditEntry>();
        var request = open.Request with { RemindAt = Options.RemindAt(open.Request.RequestedAt, open.Request.ExpiresAt) };
        return (Apply(null, new ApprovalCommand.Open(request, _now), Actor.System(request.Tenant), audit), audit);
    }

    private static Approval Apply(Approval? task, ApprovalCommand command, Actor by, List<AuditEntry> audit)
    {
        var events = ApprovalMachine.Decide(task, command).Events;
        var next = ApprovalMachine.Apply(task, events)!;
        audit.AddRange(ApprovalProjection.Audit(next, events, by, Trace, command.Now));
        return next;
    }

    /// <summary>Simulates an operator who answers a step's question, or who retries, rolls back or cancels a paused session.</summary>
    private bool Direct()
    {
        Wait(60_000, 900_000);
        var person = MadeUpPeople.All.First(p => p.Subject != run.Requester.Subject && p.Holds("operator"));
        var asked = Current.Plan.Steps.FirstOrDefault(s => s.Number >= Current.Cursor && s.Ask is not null);
        if (Current.Reason is null && asked is { Ask: { } question })
            return Ask(new AnswerStep { Actor = person, StepNumber = asked.Number, Answer = question.Answers is [var first, ..] ? first : null })
                || Ask(new CancelSession("No longer needed") { Actor = person });
        var canUndo = Current.Plan.Environment != TargetEnvironment.Dev && random.Next(3) == 0;
        return Ask(canUndo ? new GiveDirective(DirectiveKind.Rollback, "Rolling back until we can investigate") { Actor = person }
                : run.IsRejected ? new GiveDirective(DirectiveKind.Cancel, "The change was rejected") { Actor = person }
                : new GiveDirective(DirectiveKind.Retry, "Fixed the root cause") { Actor = person })
            || Ask(new CancelSession("No longer needed") { Actor = person });
    }
}
