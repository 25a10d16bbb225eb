using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Properties;
using Cavra.Actors.Workers.Channel;
using FsCheck;
using FsCheck.Fluent;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class SessionPropertyTests
{
    /// <summary>
    /// Uses random plans and random input sequences. <see cref="SessionScenario"/> also checks that replaying the stored events reproduces the
    /// state.
    /// </summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void HandleInput_RandomPlansAndInputs_PreservesInvariants() =>
        Check.One(
            Reproducible.Cases(500),
            Prop.ForAll(ArbMap.Default.ArbFor<DoNotSize<int>>(), generated =>
            {
                var seed = generated.Item;
                var random = new System.Random(seed);
                var scenario = new SessionScenario(CreateRandomPlan(random));
                for (var i = 0; i < 60; i++)
                {
                    scenario.Now += TimeSpan.FromMilliseconds(random.Next(0, 4) == 0 ? random.Next(0, 40_000) : random.Next(0, 300));
                    var before = scenario.Current;
                    var input = CreateRandomInput(random, scenario);
                    var decision = scenario.ApplyInput(input, "someone");
                    var context = $"seed {seed}, input {i} {input}";
                    SessionInvariants.AssertAllInvariants(scenario, context);
                    if (decision is not (SessionDecision.Accepted or SessionDecision.LateResultRecorded))
                        ReferenceEquals(before, scenario.Current).ShouldBeTrue(context);
                    if (before.Ended) ReferenceEquals(before, scenario.Current).ShouldBeTrue(context);
                }
            }));

    /// <summary>
    /// Replaying the events up to n must give the state that the session had at event n (invariants I3 and A10; <c>?at=n</c>). This must
    /// also hold when the store returns only a step's last output event.
    /// </summary>
    [Fact]
    public void ReplayEvents_UpToAnyEvent_MatchesStateAtThatEvent()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new System.Random(seed);
            var scenario = new SessionScenario(CreateRandomPlan(random));
            var statesByEventId = new Dictionary<long, string> { [scenario.Current.LastSeq] = SessionScenario.SerializeState(scenario.Current) };
            for (var i = 0; i < 40; i++)
            {
                scenario.ApplyInput(CreateRandomInput(random, scenario));
                statesByEventId[scenario.Current.LastSeq] = SessionScenario.SerializeState(scenario.Current);
            }

            for (var eventId = 1L; eventId <= scenario.Current.LastSeq; eventId++)
            {
                SessionHistoryFold.BuildView(scenario.GetHistory(), eventId)!.LastEventSeq.ShouldBe(eventId, $"seed {seed}");
                if (statesByEventId.TryGetValue(eventId, out var expectedState))
                    SessionScenario.SerializeState(scenario.ReplayHistory(eventId)).ShouldBe(expectedState, $"seed {seed}, at {eventId}");
                var thinned = scenario.GetHistory() with { Events = [.. KeepOnlyLastOutputs(scenario.StoredEvents.Take((int)eventId))] };
                SessionScenario.SerializeState(SessionHistoryFold.ReplayEvents(thinned)!)
                    .ShouldBe(SessionScenario.SerializeState(scenario.ReplayHistory(eventId)), $"seed {seed}, at {eventId}");
            }
        }

        static IEnumerable<StoredEvent> KeepOnlyLastOutputs(IEnumerable<StoredEvent> events)
        {
            var all = events.ToList();
            return all.Where((e, n) => e.EventType != EventTypes.StepOutput || n + 1 == all.Count || all[n + 1].EventType != EventTypes.StepOutput);
        }
    }

    private static SessionPlan CreateRandomPlan(System.Random random)
    {
        var steps = Enumerable.Range(1, random.Next(1, 5)).Select(n => Step(n, s => RandomizeStep(random, s))).ToArray();
        var plan = Plan(steps).InEnvironment((TargetEnvironment)random.Next(0, 3));
        if (random.Next(0, 3) == 0) return plan with { Gates = [CreateGate(1, [.. steps.Select(s => s.Number)])] };
        if (random.Next(0, 4) == 0)
            return plan with { Gates = [CreateGate(steps.Length + 1, [steps.Length])], ValidationMode = ValidationMode.FinalOnly };
        foreach (var step in steps)
        {
            if (random.Next(0, 2) == 0) continue;
            plan = random.Next(0, 3) == 0 ? plan.WithAutomaticGatesAt(step.Number) : plan.WithGatesAt(step.Number);
        }

        return plan;
    }

    private static PlannedStep RandomizeStep(System.Random random, PlannedStep step)
    {
        if (random.Next(0, 2) == 0) step = WithRollback(step);
        if (random.Next(0, 8) == 0) return step.Rollback is null ? AsManualStep(step) : AsManualWithManualRollback(step);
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

    private static SessionInput CreateRandomInput(System.Random random, SessionScenario scenario)
    {
        var session = scenario.Current;
        var worker = random.Next(0, 8) == 0 ? WorkerB : session.Placement.Worker ?? session.Former?.Placement.Worker ?? WorkerA;
        scenario.Targets = random.Next(0, 3) switch
        {
            0 => null,
            1 => new() { Taken = false, Locks = [new("host:a", new(99))] },
            _ => new() { Taken = true, Actions = random.Next(0, 3) == 0 ? [new("host:a", new(99), 1, 1, scenario.Now)] : [] },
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
            5 => new SessionInput.TimePassed(random.Next(0, 2) == 0 ? null : scenario.Now),
            6 => new SessionInput.WorkerDisconnected(worker, scenario.Assignment),
            7 => new SessionInput.WorkerReconnected(worker, scenario.Assignment),
            11 or 12 when random.Next(0, 4) == 0 => new SessionInput.WorkerReleaseRequested(worker, scenario.Assignment, random.Next(0, 2) == 0),
            8 or 9 or 10 => new SessionInput.WorkerOffered(random.Next(0, 2) == 0 ? WorkerA : WorkerB, TransportChannel.Websocket),
            11 or 12 when !session.Approvals.IsEmpty => new SessionInput.ApprovalUpdated(CreateRandomApproval(random, scenario)),
            _ => new SessionInput.FrameReceived(worker, CreateRandomFrame(random, scenario)),
        };
    }

    private static Approval CreateRandomApproval(System.Random random, SessionScenario scenario)
    {
        var approval = scenario.Current.OpenApproval ?? scenario.Current.Approvals[^1];
        var vote = new ApprovalVote("anna", "approver", random.Next(0, 4) > 0, null, scenario.Now) { Held = ["approver"] };
        return random.Next(0, 4) switch
        {
            0 => scenario.CreateApproval(ApprovalState.Notified, null, approval.Votes),
            1 => scenario.CreateApproval(ApprovalState.Expired, random.Next(0, 2) == 0 ? "sla" : "voided", approval.Votes),
            _ => scenario.CreateApproval(vote.Approved ? ApprovalState.Approved : ApprovalState.Rejected, null, [.. approval.Votes, vote]),
        };
    }

    private static SessionFrame CreateRandomFrame(System.Random random, SessionScenario scenario)
    {
        SessionFrame frame = random.Next(0, 8) switch
        {
            0 => scenario.CreateAck(random.Next(0, 6) > 0),
            1 or 2 => scenario.CreatePreflight(random.Next(0, 6) > 0),
            3 => scenario.CreateStepStarted(),
            4 => scenario.CreateOutput((scenario.Current.Run?.LastStreamSeq ?? 0) + random.Next(0, 3)),
            _ => scenario.CreateResult((StepOutcome)random.Next(0, 4), random.Next(0, 3) == 0 ? 1 : 0),
        };
        if (random.Next(0, 10) == 0)
            frame = frame with { AssignmentId = AssignmentId.ForSession(TestSessionId, random.Next(0, 4)) };
        return frame is StepResultFrame result && random.Next(0, 6) == 0
            ? result with
            {
                StepNumber = random.Next(0, 6),
                Attempt = random.Next(0, 4),
            }
            : frame;
    }
}
