using static Cavra.Actors.Simulation.Model.InvalidHistoryFactory;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Each history contains one error, which the model must report.</summary>
public class ModelInvalidHistoryTests
{
    private static readonly Dictionary<string, (Func<ModelHistoryBuilder> Tell, string Objection)> InvalidHistories = new(StringComparer.Ordinal)
    {
        ["an event number is left out"] = (() => CreateSingleStepHistory().AdvanceToFirstCommand().AddEvent("execution.step.started", new { attempt = 1 }, 1, id: 9).CommitEvents(), "number"),
        ["an event after the end"] = (() => CreateCancelledSession().AddEvent("session.paused", new { from = "cancelled", to = "paused" }).CommitEvents(), "after the end"),
        ["an event that the contract does not have"] = (
            () => CreateSingleStepHistory().AdvanceToFirstCommand().AddEvent("session.exploded", new { }).CommitEvents(),
            "no event of the contract"
        ),
        ["created by someone who did not ask"] = (
            () =>
                CreateSingleStepHistory()
                    .AddEvent(
                        "session.created",
                        new
                        {
                            ticket_id = "INC-1",
                            requested_by = "mallory",
                            step_count = 1,
                        },
                        actor: "mallory"
                    )
                    .CommitEvents(),
            "mallory did not ask"
        ),
        ["a second live session of a ticket"] = (() => CreateSecondSessionForTicket(), "has session 1 already"),
        ["a fence that is given twice"] = (() => CreateAfterWorkerRefusals(1).AdvanceSeconds(5).AssignWorker("w2", fence: 1).CommitEvents(), "the fence"),
        ["assigned before the backoff is over"] = (() => CreateAfterWorkerRefusals(1).AdvanceSeconds(4).AssignWorker("w2", fence: 2).CommitEvents(), "assigned before"),
        ["an assignment attempt too many"] = (() => CreateAfterWorkerRefusals(3), "says a move"),
        ["no ACK, before it was due"] = (() => CreateAfterAssignment().AdvanceSeconds(4).FailAssignment("no_ack").CommitEvents(), "before it was due"),
        ["a refusal that the worker never gave"] = (() => CreateAfterAssignment().FailAssignment("refused").CommitEvents(), "never told ack"),
        ["a command though no pre-flight was good"] = (() => CreateAfterAssignment().AddPolicyDecision(1, "assigning_worker").CommitEvents(), "never told preflight"),
        ["a command before its approval"] = (
            () => CreateGatedHistory().CreateSession().AssignWorker().CommitEvents().SendWorkerReport("preflight", "asg-1-1", "yes").AddPolicyDecision(1, "assigning_worker").CommitEvents(),
            "before its approval"
        ),
        ["a command with another digest"] = (() => CreateAfterPreflight().AddPolicyDecision(1, "assigning_worker", digest: "d2").CommitEvents(), "digest"),
        ["a command of another attempt"] = (() => CreateAfterPreflight().AddPolicyDecision(1, "assigning_worker", attempt: 2).CommitEvents(), "attempt"),
        ["steps out of order"] = (
            () =>
                new ModelHistoryBuilder(ModelHistoryBuilder.CreatePlan(2)).CreateSession().AssignWorker().CommitEvents()
                    .SendWorkerReport("preflight", "asg-1-1", "yes").AddPolicyDecision(2, "assigning_worker").CommitEvents(),
            "the step decided on"
        ),
        ["a result that no worker told"] = (
            () => CreateSingleStepHistory().AdvanceToFirstCommand().StartStep().CompleteStep().AddStateTransition("session.completed", "executing", "completed").CommitEvents(),
            "never told result"
        ),
        ["a result of another fence"] = (
            () =>
                CreateSingleStepHistory()
                    .AdvanceToFirstCommand()
                    .SendWorkerReport("result", "asg-1-2/1/1", "good 0")
                    .StartStep()
                    .CompleteStep()
                    .AddStateTransition("session.completed", "executing", "completed")
                    .CommitEvents(),
            "never told result"
        ),
        ["a bad result taken for a good one"] = (
            () => CreateSingleStepHistory().AdvanceToFirstCommand().SendWorkerReport("result", "asg-1-1/1/1", "bad 3").StartStep().CompleteStep(exitCode: 3).CommitEvents(),
            "exit code"
        ),
        ["a result twice"] = (() => CreateDuplicateResult(), "forward is owed"),
        ["output out of order"] = (
            () =>
                CreateSingleStepHistory()
                    .AdvanceToFirstCommand()
                    .StartStep()
                    .SendWorkerReport("output", "asg-1-1/1/1", "2 x")
                    .AddEvent(
                        "execution.step.output",
                        new
                        {
                            stream_seq = 2,
                            offset = 0,
                            chunk_type = "stdout",
                            data = "x",
                            attempt = 1,
                        },
                        1
                    )
                    .CommitEvents(),
            "stream_seq"
        ),
        ["output that was changed"] = (
            () =>
                CreateSingleStepHistory()
                    .AdvanceToFirstCommand()
                    .StartStep()
                    .SendWorkerReport("output", "asg-1-1/1/1", "1 x")
                    .AddEvent(
                        "execution.step.output",
                        new
                        {
                            stream_seq = 1,
                            offset = 0,
                            chunk_type = "stdout",
                            data = "y",
                            attempt = 1,
                        },
                        1
                    )
                    .CommitEvents(),
            "never told output"
        ),
        ["a failed step that leads to nothing"] = (() => FailFirstStep(CreateSingleStepHistory()).CommitEvents(), "owed"),
        ["completed though the step failed"] = (
            () => FailFirstStep(CreateSingleStepHistory()).AddStateTransition("session.completed", "executing", "completed").CommitEvents(),
            "failure is owed"
        ),
        ["a failure that should have been rolled back"] = (
            () => FailFirstStep(new ModelHistoryBuilder(ModelHistoryBuilder.CreatePlanWithRollbacks(1))).AddStateTransition("session.failed", "executing", "failed", "step_failed").CommitEvents(),
            "take_back is owed"
        ),
        ["rolled back in the order of running"] = (() => CreateRollbackInOrder([1, 2]), "the step taken back"),
        ["a step left out of the rollback"] = (() => CreateRollbackInOrder([2]), "the steps to be taken back"),
        ["a retry that the runbook does not have"] = (() => FailFirstStep(CreateSingleStepHistory()).RetryStep(2).CommitEvents(), "more often than the runbook"),
        ["a retry without its new attempt"] = (
            () => FailFirstStep(new ModelHistoryBuilder(ModelHistoryBuilder.CreatePlan(1, s => s with { MaxRetries = 1 }))).RetryStep(1)
                .CommitEvents(),
            "the new attempt"
        ),
        ["a retry at medium blast without a human"] = (
            () => FailFirstStep(new ModelHistoryBuilder(
                ModelHistoryBuilder.CreatePlan(1, s => s with { MaxRetries = 1, RetryRequiresApproval = true }))).RetryStep(2).CommitEvents(),
            "how the retry is approved"
        ),
        ["the wrong reason for a failure"] = (() => FailFirstStep(CreateSingleStepHistory()).AddStateTransition("session.failed", "executing", "failed", "rejected").CommitEvents(), "reason"),
        ["the wrong state before"] = (() => FailFirstStep(CreateSingleStepHistory()).AddStateTransition("session.failed", "queued", "failed", "step_failed").CommitEvents(), "from"),
        ["cancelled by someone who did not ask"] = (
            () =>
                CreateSingleStepHistory()
                    .AdvanceToFirstCommand()
                    .SendCommand("cancel")
                    .AddEvent(
                        "execution.step.failed",
                        new
                        {
                            attempt = 1,
                            outcome = "unknown",
                            reason = "cancelled",
                        },
                        1,
                        "ben"
                    )
                    .AddStateTransition("session.cancelled", "executing", "cancelled", "cancelled_by_operator", actor: "ben", detail: "why")
                    .CommitEvents(),
            "ben did not ask"
        ),
        ["cancelled, and the run left open"] = (
            () =>
                CreateSingleStepHistory()
                    .AdvanceToFirstCommand()
                    .SendCommand("cancel")
                    .AddStateTransition("session.cancelled", "executing", "cancelled", "cancelled_by_operator", actor: "olga", detail: "why")
                    .CommitEvents(),
            "run left"
        ),
        ["a directive that nobody gave"] = (
            () => CreatePausedSession().AddEvent("session.directive", new { directive = "resume", reason = "why" }, actor: "olga").CommitEvents(),
            "olga did not ask"
        ),
        ["an approval by its requester"] = (() => CreateAwaitingApproval().StoreApprovalTask(CreateGatedHistory().CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("olga"))), "votes on what olga asked"),
        ["an approval without enough votes"] = (
            () => CreateAwaitingApproval("2 of approver").CastVote("anna").StoreApprovalTask(CreateGatedHistory("2 of approver").CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("anna"))),
            "approved without 2 of approver"
        ),
        ["two votes of one person"] = (
            () =>
                CreateAwaitingApproval("2 of approver")
                    .CastVote("anna")
                    .CastVote("anna")
                    .StoreApprovalTask(CreateGatedHistory("2 of approver").CreateApprovalTask("notified", ModelHistoryBuilder.CreateApprovalVote("anna")))
                    .StoreApprovalTask(CreateGatedHistory("2 of approver").CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("anna"), ModelHistoryBuilder.CreateApprovalVote("anna"))),
            "votes twice"
        ),
        ["one person for two keys"] = (
            () =>
                CreateAwaitingApproval("1 of sre and 1 of dba")
                    .CastVote("anna", "sre", "dba")
                    .StoreApprovalTask(CreateGatedHistory("1 of sre and 1 of dba").CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("anna", "sre", "dba"))),
            "approved without"
        ),
        ["a vote that nobody cast"] = (() => CreateAwaitingApproval().StoreApprovalTask(CreateGatedHistory().CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("anna"))), "did not vote so"),
        ["a vote in a role that is not held"] = (
            () => CreateAwaitingApproval("1 of dba").CastVote("anna", "sre").StoreApprovalTask(CreateGatedHistory("1 of dba").CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("anna", "sre"))),
            "does not count"
        ),
        ["approved after a vote against"] = (
            () => CreateAwaitingApproval().CastVote("anna", approved: false).StoreApprovalTask(CreateGatedHistory().CreateApprovalTask("approved", ModelHistoryBuilder.CreateRejectionVote("anna"))),
            "approved without"
        ),
        ["approved after its time"] = (
            () =>
                CreateAwaitingApproval()
                    .AdvanceSeconds(1900)
                    .CastVote("anna")
                    .StoreApprovalTask(CreateGatedHistory().CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("anna")) with { ResolvedAt = ModelHistoryBuilder.Noon.AddSeconds(1900) }),
            "after it expired"
        ),
        ["expired before its time"] = (
            () => CreateAwaitingApproval().StoreApprovalTask(
                CreateGatedHistory().CreateApprovalTask("expired") with { Reason = "sla", ResolvedAt = ModelHistoryBuilder.Noon.AddSeconds(60) }),
            "expired too early"
        ),
        ["a decided task that changes"] = (
            () => CreateAwaitingApproval().CastVote("anna").StoreApprovalTask(CreateGatedHistory().CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("anna"))).StoreApprovalTask(CreateGatedHistory().CreateApprovalTask("expired", ModelHistoryBuilder.CreateApprovalVote("anna"))),
            "a task that is approved becomes expired"
        ),
        ["a task bound to something else"] = (() => CreateGatedHistory().AdvanceToFirstGate().StoreApprovalTask(CreateGatedHistory().CreateApprovalTask() with { Digest = "other" }), "its digest"),
        ["resolved without a vote"] = (() => CreateAwaitingApproval().AddApprovalResolvedEvent("anna").CommitEvents(), "resolved without a vote"),
        ["the session goes on though the task says no"] = (
            () =>
                CreateAwaitingApproval()
                    .NotifyApprovers()
                    .CastVote("anna", approved: false)
                    .StoreApprovalTask(CreateGatedHistory().CreateApprovalTask("rejected", ModelHistoryBuilder.CreateRejectionVote("anna")))
                    .AddVoteEvent("anna", approved: false)
                    .AddApprovalResolvedEvent("anna")
                    .AddPolicyDecision(1, "executing")
                    .CommitEvents(),
            "approved without"
        ),
        ["a cancel refused that was due"] = (() => CreateSingleStepHistory().AdvanceToFirstCommand().SendCommand("cancel").RespondToCommand("already_ended"), "due was accepted"),
        ["a directive accepted that was not due"] = (
            () => CreateSingleStepHistory().AdvanceToFirstCommand().SendCommand("directive", configure: c => c with { Directive = "resume" }).RespondToCommand(null),
            "due was not_paused"
        ),
        ["done, and answered with a refusal"] = (() => CreateCancelledSession(refusalCode: "not_paused"), "done, and refused"),
        ["a vote refused for the wrong reason"] = (
            () => CreateAwaitingApproval().SendCommand("vote", "anna", c => c with { Step = 1, Approved = true }).RespondToCommand("self_approval"),
            "due was accepted"
        ),
        ["a self approval let through"] = (
            () => CreateAwaitingApproval().SendCommand("vote", "olga", c => c with { Step = 1, Approved = true }).RespondToCommand(null),
            "due was self_approval"
        ),
        ["a vote with another digest let through"] = (
            () => CreateAwaitingApproval().SendCommand("vote", "anna", c => c with { Step = 1, Approved = true, Digest = "g9" }).RespondToCommand(null),
            "due was digest_mismatch"
        ),
        ["created twice under one answer"] = (() => CreateSingleStepHistory().SendCommand("create", plan: ModelHistoryBuilder.CreatePlan(1)).RespondToCommand(null), "created, and nothing was"),
        ["replayed without a first time"] = (
            () => CreateSingleStepHistory().SendCommand("create", plan: ModelHistoryBuilder.CreatePlan(1)).RespondToCommand(null, replayed: true),
            "nothing was created under the key"
        ),
        ["busy without another session"] = (() => CreateSingleStepHistory().SendCommand("create", plan: ModelHistoryBuilder.CreatePlan(1)).RespondToCommand("ticket_busy"), "no live session"),
        ["a worker lost that was not there"] = (
            () =>
                CreateSingleStepHistory()
                    .CreateSession()
                    .CommitEvents()
                    .AddEvent(
                        "worker.lost",
                        new
                        {
                            worker_id = "w1",
                            assignment_id = "asg-1-1",
                            reason = "lost",
                            fenced = true,
                        }
                    )
                    .CommitEvents(),
            "lost without a worker"
        ),
        ["unresponsive before the result was due"] = (
            () =>
                CreateSingleStepHistory()
                    .AdvanceToFirstCommand()
                    .AdvanceSeconds(30)
                    .LoseWorker("unresponsive")
                    .FailStep(reason: "timeout", outcome: "unknown", exitCode: null)
                    .AddStateTransition("session.paused", "executing", "paused", "timed_out")
                    .CommitEvents(),
            "before its result was due"
        ),
        ["a lost run that is silently run again"] = (
            () => CreateSingleStepHistory().AdvanceToFirstCommand().LoseWorker("lost").AddPolicyDecision(1, "executing", fence: 1).CommitEvents(),
            "unknown is owed"
        ),
        ["a lost run that ends the session"] = (
            () =>
                CreateSingleStepHistory()
                    .AdvanceToFirstCommand()
                    .LoseWorker("lost")
                    .FailStep(reason: "worker_lost", outcome: "unknown", exitCode: null)
                    .AddStateTransition("session.failed", "executing", "failed", "worker_lost")
                    .CommitEvents(),
            "pause is owed"
        ),
        ["a worker over its room"] = (() => CreateWorkerOverCapacity(), "gets session 3 of 2"),
        ["a worker that never registered"] = (() => CreateSingleStepHistory().CreateSession().AssignWorker("w9").CommitEvents(), "never registered"),
        ["a worker that was offline half a minute ago"] = (() => CreateRecentlyOfflineWorker(), "after it was bad"),
        ["read otherwise than it is"] = (() => CreateInconsistentRead(), "state is completed, not executing"),
    };

    public static TheoryData<string> Kinds => [.. InvalidHistories.Keys];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Model_InvalidHistory_ReportsExpectedViolation(string kind)
    {
        var (buildHistory, expectedViolation) = InvalidHistories[kind];

        var violations = buildHistory().Violations;

        violations.ShouldNotBeEmpty();
        violations[0].ShouldContain(expectedViolation);
    }
}
