using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Properties;
using Cavra.Actors.Workers.Channel;
using FsCheck;
using FsCheck.Fluent;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

public class SessionPropertyTests
{
    /// <summary>
    /// Uses random plans and random input sequences. <see cref="SessionPlay"/> also checks that replaying the stored events reproduces the
    /// state.
    /// </summary>
    [Fact]
    public void AnyPlan_AnyInputs_KeepTheInvariants() =>
        Check.One(
            Reproducible.Cases(1500),
            Prop.ForAll(ArbMap.Default.ArbFor<DoNotSize<int>>(), any =>
            {
                var seed = any.Item;
                var random = new System.Random(seed);
                var play = new SessionPlay(AnyPlan(random));
                for (var i = 0; i < 60; i++)
                {
                    play.Now += TimeSpan.FromMilliseconds(random.Next(0, 4) == 0 ? random.Next(0, 40_000) : random.Next(0, 300));
                    var before = play.It;
                    var input = Any(random, play);
                    var decision = play.Do(input, "someone");
                    var context = $"seed {seed}, input {i} {input}";
                    SessionInvariants.Check(play, context);
                    if (decision is not (SessionDecision.Accepted or SessionDecision.LateResultRecorded))
                        ReferenceEquals(before, play.It).ShouldBeTrue(context);
                    if (before.Ended) ReferenceEquals(before, play.It).ShouldBeTrue(context);
                }
            }));

    /// <summary>
    /// Replaying the events up to n must give the state that the session had at event n (invariants I3 and A10; <c>?at=n</c>). This must
    /// also hold when the store returns only a step's last output event.
    /// </summary>
    [Fact]
    public void AnySession_RebuiltAtAnyEvent_IsWhatItWasThen()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new System.Random(seed);
            var play = new SessionPlay(AnyPlan(random));
            var then = new Dictionary<long, string> { [play.It.LastSeq] = SessionPlay.Text(play.It) };
            for (var i = 0; i < 40; i++)
            {
                play.Do(Any(random, play));
                then[play.It.LastSeq] = SessionPlay.Text(play.It);
            }

            for (var at = 1L; at <= play.It.LastSeq; at++)
            {
                SessionHistoryFold.BuildView(play.History(), at)!.LastEventSeq.ShouldBe(at, $"seed {seed}");
                if (then.TryGetValue(at, out var known)) SessionPlay.Text(play.Replay(at)).ShouldBe(known, $"seed {seed}, at {at}");
                var thinned = play.History() with { Events = [.. Thinned(play.Stored.Take((int)at))] };
                SessionPlay.Text(SessionHistoryFold.ReplayEvents(thinned)!).ShouldBe(SessionPlay.Text(play.Replay(at)), $"seed {seed}, at {at}");
            }
        }

        static IEnumerable<Journal.StoredEvent> Thinned(IEnumerable<Journal.StoredEvent> events)
        {
            var all = events.ToList();
            return all.Where((e, n) => e.EventType != EventTypes.StepOutput || n + 1 == all.Count || all[n + 1].EventType != EventTypes.StepOutput);
        }
    }

    private static SessionPlan AnyPlan(System.Random random)
    {
        var steps = Enumerable.Range(1, random.Next(1, 5)).Select(n => Step(n, s => AnyStep(random, s))).ToArray();
        var plan = Plan(steps).In((TargetEnvironment)random.Next(0, 3));
        if (random.Next(0, 3) == 0) return plan with { Gates = [Gate(1, [.. steps.Select(s => s.Number)])] };
        if (random.Next(0, 4) == 0) return plan with { Gates = [Gate(steps.Length + 1, [steps.Length])], ValidationMode = ValidationMode.FinalOnly };
        foreach (var step in steps)
        {
            if (random.Next(0, 2) == 0) continue;
            plan = random.Next(0, 3) == 0 ? plan.AutomaticAt(step.Number) : plan.GatedAt(step.Number);
        }

        return plan;
    }

    private static PlannedStep AnyStep(System.Random random, PlannedStep step)
    {
        if (random.Next(0, 2) == 0) step = WithRollback(step);
        if (random.Next(0, 8) == 0) return step.Rollback is null ? Manual(step) : ManualBothWays(step);
        if (random.Next(0, 12) == 0) step = step with { RollbackDecision = Denied };
        return step with
        {
            OnFailure = (OnFailure)random.Next(0, 3),
            MaxRetries = random.Next(0, 3),
            BlastRadius = (BlastRadius)random.Next(0, 3),
            Critical = random.Next(0, 5) == 0,
            Targets = random.Next(0, 4) == 0 ? ["host:a"] : [],
            ActionBudget = random.Next(0, 3) == 0 ? new(60, 1) : null,
            Credentials = random.Next(0, 3) == 0 ? [new("cred-db", null, 60)] : [],
        };
    }

    private static SessionInput Any(System.Random random, SessionPlay play)
    {
        var session = play.It;
        var worker = random.Next(0, 8) == 0 ? WorkerB : session.Placement.Worker ?? session.Former?.Placement.Worker ?? WorkerA;
        play.Targets = random.Next(0, 3) switch
        {
            0 => null,
            1 => new() { Taken = false, Locks = [new("host:a", new(99))] },
            _ => new() { Taken = true, Actions = random.Next(0, 3) == 0 ? [new("host:a", new(99), 1, 1, play.Now)] : [] },
        };
        if (session.TargetsWaitSince is not null && random.Next(0, 3) == 0) return new SessionInput.TargetLocksChecked();
        return random.Next(0, 20) switch
        {
            0 => new SessionInput.CommandReceived(new PauseSession("p") { Actor = Operator }),
            1 when random.Next(0, 6) == 0 => new SessionInput.CommandReceived(new CancelSession("c") { Actor = Operator }),
            2 => new SessionInput.CommandReceived(new GiveDirective((DirectiveKind)random.Next(0, 4), "d") { Actor = Operator }),
            3 => new SessionInput.CommandReceived(new AnswerStep
            {
                Actor = Operator,
                StepNumber = random.Next(0, 6),
                Answer = random.Next(0, 5) switch { 0 => "maybe", 1 => null, _ => "yes" },
                CouldNot = random.Next(0, 4) == 0 ? "no access" : null,
            }),
            4 => new SessionInput.CommandReceived(new RollBackSession(random.Next(0, 2) == 0 ? null : random.Next(0, 6), "r") { Actor = Operator }),
            5 => new SessionInput.TimePassed(random.Next(0, 2) == 0 ? null : play.Now),
            6 => new SessionInput.WorkerDisconnected(worker, play.Assignment),
            7 => new SessionInput.WorkerReconnected(worker, play.Assignment),
            11 or 12 when random.Next(0, 4) == 0 => new SessionInput.WorkerReleaseRequested(worker, play.Assignment, random.Next(0, 2) == 0),
            8 or 9 or 10 => new SessionInput.WorkerOffered(random.Next(0, 2) == 0 ? WorkerA : WorkerB, TransportChannel.Websocket),
            11 or 12 when !session.Approvals.IsEmpty => new SessionInput.ApprovalUpdated(AnyTask(random, play)),
            _ => new SessionInput.FrameReceived(worker, AnyFrame(random, play)),
        };
    }

    private static Approval AnyTask(System.Random random, SessionPlay play)
    {
        var approval = play.It.OpenApproval ?? play.It.Approvals[^1];
        var vote = new ApprovalVote("anna", "approver", random.Next(0, 4) > 0, null, play.Now) { Held = ["approver"] };
        return random.Next(0, 4) switch
        {
            0 => play.Task(ApprovalState.Notified, null, approval.Votes),
            1 => play.Task(ApprovalState.Expired, random.Next(0, 2) == 0 ? "sla" : "voided", approval.Votes),
            _ => play.Task(vote.Approved ? ApprovalState.Approved : ApprovalState.Rejected, null, [.. approval.Votes, vote]),
        };
    }

    private static SessionFrame AnyFrame(System.Random random, SessionPlay play)
    {
        SessionFrame frame = random.Next(0, 8) switch
        {
            0 => play.Ack(random.Next(0, 6) > 0),
            1 or 2 => play.Preflight(random.Next(0, 6) > 0),
            3 => play.Started(),
            4 => play.Output((play.It.Run?.LastStreamSeq ?? 0) + random.Next(0, 3)),
            _ => play.Result((StepOutcome)random.Next(0, 4), random.Next(0, 3) == 0 ? 1 : 0),
        };
        if (random.Next(0, 10) == 0)
            frame = frame with { AssignmentId = AssignmentId.ForSession(Number, random.Next(0, 4)) };
        return frame is StepResultFrame result && random.Next(0, 6) == 0
            ? result with
            {
                StepNumber = random.Next(0, 6),
                Attempt = random.Next(0, 4),
            }
            : frame;
    }
}
