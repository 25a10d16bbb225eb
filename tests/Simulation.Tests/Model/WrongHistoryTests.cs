using static Cavra.Actors.Simulation.Model.WrongStories;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Each history contains one error, which the model must report.</summary>
public class WrongHistoryTests
{
    private static readonly Dictionary<string, (Func<Story> Tell, string Objection)> Wrong = new(StringComparer.Ordinal)
    {
        ["an event number is left out"] = (() => One().Running().Event("execution.step.started", new { attempt = 1 }, 1, id: 9).Commit(), "number"),
        ["an event after the end"] = (() => Cancelled().Event("session.paused", new { from = "cancelled", to = "paused" }).Commit(), "after the end"),
        ["an event that the contract does not have"] = (
            () => One().Running().Event("session.exploded", new { }).Commit(),
            "no event of the contract"
        ),
        ["created by someone who did not ask"] = (
            () =>
                One()
                    .Event(
                        "session.created",
                        new
                        {
                            ticket_id = "INC-1",
                            requested_by = "mallory",
                            step_count = 1,
                        },
                        actor: "mallory"
                    )
                    .Commit(),
            "mallory did not ask"
        ),
        ["a second live session of a ticket"] = (() => SecondOfTicket(), "has session 1 already"),
        ["a fence that is given twice"] = (() => AfterRefusal(1).After(5).AssignedTo("w2", fence: 1).Commit(), "the fence"),
        ["assigned before the backoff is over"] = (() => AfterRefusal(1).After(4).AssignedTo("w2", fence: 2).Commit(), "assigned before"),
        ["an assignment attempt too many"] = (() => AfterRefusal(3), "says a move"),
        ["no ACK, before it was due"] = (() => Offered().After(4).Refused("no_ack").Commit(), "before it was due"),
        ["a refusal that the worker never gave"] = (() => Offered().Refused("refused").Commit(), "never told ack"),
        ["a command though no pre-flight was good"] = (() => Offered().Decided(1, "assigning_worker").Commit(), "never told preflight"),
        ["a command before its approval"] = (
            () => Gated().Created().AssignedTo().Commit().Tell("preflight", "asg-1-1", "yes").Decided(1, "assigning_worker").Commit(),
            "before its approval"
        ),
        ["a command with another digest"] = (() => Ready().Decided(1, "assigning_worker", digest: "d2").Commit(), "digest"),
        ["a command of another attempt"] = (() => Ready().Decided(1, "assigning_worker", attempt: 2).Commit(), "attempt"),
        ["steps out of order"] = (
            () =>
                new Story(Story.Steps(2)).Created().AssignedTo().Commit().Tell("preflight", "asg-1-1", "yes").Decided(2, "assigning_worker").Commit(),
            "the step decided on"
        ),
        ["a result that no worker told"] = (
            () => One().Running().StepStarted().StepCompleted().Moved("session.completed", "executing", "completed").Commit(),
            "never told result"
        ),
        ["a result of another fence"] = (
            () =>
                One()
                    .Running()
                    .Tell("result", "asg-1-2/1/1", "good 0")
                    .StepStarted()
                    .StepCompleted()
                    .Moved("session.completed", "executing", "completed")
                    .Commit(),
            "never told result"
        ),
        ["a bad result taken for a good one"] = (
            () => One().Running().Tell("result", "asg-1-1/1/1", "bad 3").StepStarted().StepCompleted(exit: 3).Commit(),
            "exit code"
        ),
        ["a result twice"] = (() => ResultTwice(), "forward is owed"),
        ["output out of order"] = (
            () =>
                One()
                    .Running()
                    .StepStarted()
                    .Tell("output", "asg-1-1/1/1", "2 x")
                    .Event(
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
                    .Commit(),
            "stream_seq"
        ),
        ["output that was changed"] = (
            () =>
                One()
                    .Running()
                    .StepStarted()
                    .Tell("output", "asg-1-1/1/1", "1 x")
                    .Event(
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
                    .Commit(),
            "never told output"
        ),
        ["a failed step that leads to nothing"] = (() => Failing(One()).Commit(), "owed"),
        ["completed though the step failed"] = (
            () => Failing(One()).Moved("session.completed", "executing", "completed").Commit(),
            "failure is owed"
        ),
        ["a failure that should have been rolled back"] = (
            () => Failing(new Story(Story.Undoable(1))).Moved("session.failed", "executing", "failed", "step_failed").Commit(),
            "take_back is owed"
        ),
        ["rolled back in the order of running"] = (() => RollingBack([1, 2]), "the step taken back"),
        ["a step left out of the rollback"] = (() => RollingBack([2]), "the steps to be taken back"),
        ["a retry that the runbook does not have"] = (() => Failing(One()).Retrying(2).Commit(), "more often than the runbook"),
        ["a retry without its new attempt"] = (
            () => Failing(new Story(Story.Steps(1, s => s with { MaxRetries = 1 }))).Retrying(1).Commit(),
            "the new attempt"
        ),
        ["a retry at medium blast without a human"] = (
            () => Failing(new Story(Story.Steps(1, s => s with { MaxRetries = 1, HumanForRetry = true }))).Retrying(2).Commit(),
            "how the retry is approved"
        ),
        ["the wrong reason for a failure"] = (() => Failing(One()).Moved("session.failed", "executing", "failed", "rejected").Commit(), "reason"),
        ["the wrong state before"] = (() => Failing(One()).Moved("session.failed", "queued", "failed", "step_failed").Commit(), "from"),
        ["cancelled by someone who did not ask"] = (
            () =>
                One()
                    .Running()
                    .Ask("cancel")
                    .Event(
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
                    .Moved("session.cancelled", "executing", "cancelled", "cancelled_by_operator", actor: "ben", detail: "why")
                    .Commit(),
            "ben did not ask"
        ),
        ["cancelled, and the run left open"] = (
            () =>
                One()
                    .Running()
                    .Ask("cancel")
                    .Moved("session.cancelled", "executing", "cancelled", "cancelled_by_operator", actor: "olga", detail: "why")
                    .Commit(),
            "run left"
        ),
        ["a directive that nobody gave"] = (
            () => Paused().Event("session.directive", new { directive = "resume", reason = "why" }, actor: "olga").Commit(),
            "olga did not ask"
        ),
        ["an approval by its requester"] = (() => Waits().Stored(Gated().Task("approved", Story.For("olga"))), "votes on what olga asked"),
        ["an approval without enough votes"] = (
            () => Waits("2 of approver").Voting("anna").Stored(Gated("2 of approver").Task("approved", Story.For("anna"))),
            "approved without 2 of approver"
        ),
        ["two votes of one person"] = (
            () =>
                Waits("2 of approver")
                    .Voting("anna")
                    .Voting("anna")
                    .Stored(Gated("2 of approver").Task("notified", Story.For("anna")))
                    .Stored(Gated("2 of approver").Task("approved", Story.For("anna"), Story.For("anna"))),
            "votes twice"
        ),
        ["one person for two keys"] = (
            () =>
                Waits("1 of sre and 1 of dba")
                    .Voting("anna", "sre", "dba")
                    .Stored(Gated("1 of sre and 1 of dba").Task("approved", Story.For("anna", "sre", "dba"))),
            "approved without"
        ),
        ["a vote that nobody cast"] = (() => Waits().Stored(Gated().Task("approved", Story.For("anna"))), "did not vote so"),
        ["a vote in a role that is not held"] = (
            () => Waits("1 of dba").Voting("anna", "sre").Stored(Gated("1 of dba").Task("approved", Story.For("anna", "sre"))),
            "does not count"
        ),
        ["approved after a vote against"] = (
            () => Waits().Voting("anna", approved: false).Stored(Gated().Task("approved", Story.Against("anna"))),
            "approved without"
        ),
        ["approved after its time"] = (
            () =>
                Waits()
                    .After(1900)
                    .Voting("anna")
                    .Stored(Gated().Task("approved", Story.For("anna")) with { ResolvedAt = Story.Noon.AddSeconds(1900) }),
            "after it expired"
        ),
        ["expired before its time"] = (
            () => Waits().Stored(Gated().Task("expired") with { Reason = "sla", ResolvedAt = Story.Noon.AddSeconds(60) }),
            "expired too early"
        ),
        ["a decided task that changes"] = (
            () => Waits().Voting("anna").Stored(Gated().Task("approved", Story.For("anna"))).Stored(Gated().Task("expired", Story.For("anna"))),
            "a task that is approved becomes expired"
        ),
        ["a task bound to something else"] = (() => Gated().Waiting().Stored(Gated().Task() with { Digest = "other" }), "its digest"),
        ["resolved without a vote"] = (() => Waits().ResolvedEvent("anna").Commit(), "resolved without a vote"),
        ["the session goes on though the task says no"] = (
            () =>
                Waits()
                    .Notified()
                    .Voting("anna", approved: false)
                    .Stored(Gated().Task("rejected", Story.Against("anna")))
                    .VoteEvent("anna", approved: false)
                    .ResolvedEvent("anna")
                    .Decided(1, "executing")
                    .Commit(),
            "approved without"
        ),
        ["a cancel refused that was due"] = (() => One().Running().Ask("cancel").Answered("already_ended"), "due was accepted"),
        ["a directive accepted that was not due"] = (
            () => One().Running().Ask("directive", more: c => c with { Directive = "resume" }).Answered(null),
            "due was not_paused"
        ),
        ["done, and answered with a refusal"] = (() => Cancelled(answer: "not_paused"), "done, and refused"),
        ["a vote refused for the wrong reason"] = (
            () => Waits().Ask("vote", "anna", c => c with { Step = 1, Approved = true }).Answered("self_approval"),
            "due was accepted"
        ),
        ["a self approval let through"] = (
            () => Waits().Ask("vote", "olga", c => c with { Step = 1, Approved = true }).Answered(null),
            "due was self_approval"
        ),
        ["a vote with another digest let through"] = (
            () => Waits().Ask("vote", "anna", c => c with { Step = 1, Approved = true, Digest = "g9" }).Answered(null),
            "due was digest_mismatch"
        ),
        ["created twice under one answer"] = (() => One().Ask("create", plan: Story.Steps(1)).Answered(null), "created, and nothing was"),
        ["replayed without a first time"] = (
            () => One().Ask("create", plan: Story.Steps(1)).Answered(null, replayed: true),
            "nothing was created under the key"
        ),
        ["busy without another session"] = (() => One().Ask("create", plan: Story.Steps(1)).Answered("ticket_busy"), "no live session"),
        ["a worker lost that was not there"] = (
            () =>
                One()
                    .Created()
                    .Commit()
                    .Event(
                        "worker.lost",
                        new
                        {
                            worker_id = "w1",
                            assignment_id = "asg-1-1",
                            reason = "lost",
                            fenced = true,
                        }
                    )
                    .Commit(),
            "lost without a worker"
        ),
        ["unresponsive before the result was due"] = (
            () =>
                One()
                    .Running()
                    .After(30)
                    .Lost("unresponsive")
                    .StepFailed(reason: "timeout", outcome: "unknown", exit: null)
                    .Moved("session.paused", "executing", "paused", "timed_out")
                    .Commit(),
            "before its result was due"
        ),
        ["a lost run that is silently run again"] = (
            () => One().Running().Lost("lost").Decided(1, "executing", fence: 1).Commit(),
            "unknown is owed"
        ),
        ["a lost run that ends the session"] = (
            () =>
                One()
                    .Running()
                    .Lost("lost")
                    .StepFailed(reason: "worker_lost", outcome: "unknown", exit: null)
                    .Moved("session.failed", "executing", "failed", "worker_lost")
                    .Commit(),
            "pause is owed"
        ),
        ["a worker over its room"] = (() => OverRoom(), "gets session 3 of 2"),
        ["a worker that never registered"] = (() => One().Created().AssignedTo("w9").Commit(), "never registered"),
        ["a worker that was offline half a minute ago"] = (() => RecentlyBad(), "after it was bad"),
        ["read otherwise than it is"] = (() => ReadWrong(), "state is completed, not executing"),
    };

    public static TheoryData<string> Kinds => [.. Wrong.Keys];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void AWrongHistory_IsObjectedTo(string kind)
    {
        var (tell, objection) = Wrong[kind];

        var found = tell().Objections;

        found.ShouldNotBeEmpty();
        found[0].ShouldContain(objection);
    }
}
