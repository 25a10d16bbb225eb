using System.Text.Json.Nodes;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.SystemTests.Faults;

namespace Cavra.Actors.SystemTests.History;

/// <summary>Tests the checker itself: a real history passes, and each kind of corruption is reported under the expected rule.</summary>
[Collection(FaultCollection.Name)]
public sealed class StoredHistoryCheckerTests(FaultInstallationFixture installation)
{
    private const string Runbook = """
        runbook_id: rb-history
        title: Look, ask, act, fail, take back
        owner: sre
        environments: [dev]
        steps:
          - {name: Look, command: ["/bin/echo", "looking"], confidence_score: 0.99}
          - {name: Act, command: ["/bin/echo", "acting"], critical: true, rollback: {command: ["/bin/echo", "back"], conditions: [failure]}}
          - {name: Fail, command: ["/bin/false"], confidence_score: 0.99, on_failure: rollback, rollback: {command: ["/bin/echo", "undo"], conditions: [failure]}}
        """;

    [Fact]
    public async Task FindViolations_CorruptedHistory_ReportsExpectedRule()
    {
        var client = installation.Client;
        await client.PutRunbookAsync("rb-history", Runbook);
        var sessionId = await client.StartSessionAsync("HISTORY-1", "rb-history", "dev-flex");
        await client.WaitForEventAsync(sessionId, "approval.requested");
        await client.ApproveStepAsync(sessionId, 2);
        await client.WaitForEndAsync(sessionId);
        var valid = (await StoredHistoryChecker.AssertHistoryValidAsync(installation.Database)).Single(s => s.Id.Value == sessionId);
        valid.Events.ShouldContain(e => e.Stored.EventType == EventTypes.RollbackCompleted);

        AssertViolates("I3", valid with { Events = valid.Events.RemoveAt(4) });
        AssertViolates("I3", valid with { Events = valid.Events.RemoveAt(valid.Events.Length - 1) });
        AssertViolates("I3", valid with { Events = [valid.Events[1], valid.Events[0], .. valid.Events[2..]] });
        AssertViolates(
            "I3",
            valid with
            {
                Events = valid.Events.SetItem(3, valid.Events[3] with { Stored = valid.Events[3].Stored with { Actor = "mallory" } }),
            }
        );
        AssertViolates("I3", valid with { Row = valid.Row with { LastEventSeq = valid.Row.LastEventSeq + 1 } });
        AssertViolates("I4", WithRechainedEvents(valid, [.. valid.Events, FindFirstEvent(valid, EventTypes.StepOutput)]));
        AssertViolates("I4", valid with { Row = valid.Row with { Live = true } });
        AssertViolates("moves", WithChangedPayload(valid, EventTypes.SessionAssigned, p => p["to"] = "completed"));
        AssertViolates("moves", WithChangedPayload(valid, EventTypes.SessionAssigned, p => p["from"] = "paused"));
        AssertViolates("I5", WithRechainedEvents(valid, DuplicateFirstEvent(valid, EventTypes.StepCompleted)));
        AssertViolates("I5", WithRechainedEvents(valid, DuplicateFirstEvent(valid, EventTypes.StepStarted)));
        AssertViolates("I5", WithChangedPayload(valid, EventTypes.StepOutput, p => p["stream_seq"] = 7));
        AssertViolates("I6", WithChangedPayload(valid, EventTypes.SessionAssigned, p => p["attempt"] = 3));
        AssertViolates("I6", WithChangedEvent(valid, EventTypes.StepCompleted, e => e with { Actor = "worker:zombie" }));
        AssertViolates("I2", WithChangedPayload(valid, EventTypes.PolicyDecided, p => p["digest"] = new string('0', 64)));
        AssertViolates("I2", WithChangedPayload(valid, EventTypes.PolicyDecided, p => p["verdict"] = "deny"));
        AssertViolates("I2",
            WithRechainedEvents(valid, [.. valid.Events.RemoveAll(e => e.Stored.EventType == EventTypes.PolicyDecided && e.Stored.StepNumber == 2)]));
        AssertViolates(
            "I2",
            WithChangedPayload(
                valid,
                EventTypes.ApprovalResolved,
                p => p["digest"] = new string('0', 64),
                filter: e => !e.Payload.Contains("\"automatic\":true", StringComparison.Ordinal)
            )
        );
        AssertViolates(
            "I2",
            WithChangedPayload(
                valid,
                EventTypes.ApprovalResolved,
                p => p["attempts"] = new JsonArray(2),
                filter: e => !e.Payload.Contains("\"automatic\":true", StringComparison.Ordinal)
            )
        );
        AssertViolates("I2", valid with { Approvals = valid.Approvals.SetItem(0, valid.Approvals[0] with { Digest = "other" }) });
        AssertViolates("I8", valid with { Audit = valid.Audit.RemoveAll(a => a.Detail?.EndsWith(" > failed", StringComparison.Ordinal) == true) });
        AssertViolates("I8", valid with { Audit = [.. valid.Audit.Select(a => a with { Transaction = a.Transaction + 1_000_000 })] });
        AssertViolates("I8", valid with { Audit = valid.Audit.RemoveAll(a => a.Action == "approval.decide") });
        AssertViolates("tables", valid with { Row = valid.Row with { State = "completed" } });
        AssertViolates("tables", valid with { Row = valid.Row with { CurrentStep = 9 } });
        AssertViolates("tables", valid with { Steps = valid.Steps.SetItem(0, valid.Steps[0] with { ExitCode = 9 }) });
        AssertViolates("tables", valid with { Assignments = valid.Assignments.SetItem(0, valid.Assignments[0] with { Status = "active" }) });
        AssertViolates("tables", valid with { Assignments = [] });
        AssertViolates(
            "left",
            valid with
            {
                Approvals = [.. valid.Approvals.Select(a => a with { Undecided = true, State = "notified" })],
            },
            allowOtherRules: true
        );
        AssertViolates("I1", valid, valid with { Row = valid.Row with { Id = new(sessionId + 1) }, Assignments = [] }, allowOtherRules: true);
        AssertViolates("I6", valid, valid with { Row = valid.Row with { Id = new(sessionId + 1), TicketId = "HISTORY-2" } }, allowOtherRules: true);
    }

    private static void AssertViolates(string rule, RawSessionHistory session, bool allowOtherRules = false) =>
        AssertRuleReported(rule, [session], allowOtherRules);

    private static void AssertViolates(string rule, RawSessionHistory first, RawSessionHistory second, bool allowOtherRules) =>
        AssertRuleReported(rule, [first, second], allowOtherRules);

    private static void AssertRuleReported(string rule, RawSessionHistory[] sessions, bool allowOtherRules)
    {
        var violations = StoredHistoryChecker.FindViolations(sessions);
        violations.ShouldContain(v => v.Rule == rule, $"{rule} was not found, but {string.Join("; ", violations)}");
        if (!allowOtherRules) violations.Select(v => v.Rule).Distinct().Where(r => r is "I1" or "I3" && r != rule).ShouldBeEmpty(string.Join("; ", violations));
    }

    private static RawSessionHistory WithChangedPayload(
        RawSessionHistory session, string type, Action<JsonObject> change, Func<StoredEvent, bool>? filter = null) =>
        WithChangedEvent(
            session,
            type,
            e =>
            {
                var payload = JsonNode.Parse(e.Payload)!.AsObject();
                change(payload);
                return e with { Payload = payload.ToJsonString() };
            },
            filter
        );

    private static RawSessionHistory WithChangedEvent(
        RawSessionHistory session, string type, Func<StoredEvent, StoredEvent> change, Func<StoredEvent, bool>? filter = null)
    {
        var index = session.Events.ToList().FindIndex(e => e.Stored.EventType == type && (filter is null || filter(e.Stored)));
        index.ShouldBeGreaterThanOrEqualTo(0, type);
        return WithRechainedEvents(
            session, [.. session.Events.SetItem(index, session.Events[index] with { Stored = change(session.Events[index].Stored) })]);
    }

    private static EventRow FindFirstEvent(RawSessionHistory session, string type) => session.Events.First(e => e.Stored.EventType == type);

    /// <summary>Returns the events with a duplicate inserted after the first event of the given type.</summary>
    private static ImmutableArray<EventRow> DuplicateFirstEvent(RawSessionHistory session, string type) =>
        session.Events.Insert(session.Events.IndexOf(FindFirstEvent(session, type)) + 1, FindFirstEvent(session, type));

    /// <summary>Renumbers the events and recomputes the hash chain, so that only their content is wrong.</summary>
    private static RawSessionHistory WithRechainedEvents(RawSessionHistory session, ImmutableArray<EventRow> events)
    {
        var previous = EventChain.ComputeGenesisHash(session.Tenant, session.Id);
        var chained = ImmutableArray.CreateBuilder<EventRow>();
        foreach (var row in events)
        {
            var stored = EventChain.WithChainHash(previous, row.Stored with { EventId = chained.Count + 1 });
            previous = stored.Hash;
            chained.Add(row with { Stored = stored });
        }

        return session with { Events = chained.ToImmutable(), Row = session.Row with { LastEventSeq = chained.Count, HeadHash = previous } };
    }
}
