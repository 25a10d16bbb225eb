using System.Text.Json.Nodes;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.SystemTests.Faults;

namespace Cavra.Actors.SystemTests.History;

/// <summary>Tests the checker itself: a real history passes, and each kind of corruption is reported under the expected rule.</summary>
[Collection(FaultCollection.Name)]
public sealed class HistoryCheckerTests(FaultInstallation installation)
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
    public async Task RealHistory_Holds_AndEachBrokenOneIsFound()
    {
        var client = installation.Client;
        await client.Put("rb-history", Runbook);
        var number = await client.Start("HISTORY-1", "rb-history", "dev-flex");
        await client.FollowTo(number, "approval.requested");
        await client.Approve(number, 2);
        await client.FollowToEnd(number);
        var whole = (await HistoryChecker.ShouldHold(installation.Database)).Single(s => s.Id.Value == number);
        whole.Events.ShouldContain(e => e.Stored.EventType == EventTypes.RollbackCompleted);

        Broken("I3", whole with { Events = whole.Events.RemoveAt(4) });
        Broken("I3", whole with { Events = whole.Events.RemoveAt(whole.Events.Length - 1) });
        Broken("I3", whole with { Events = [whole.Events[1], whole.Events[0], .. whole.Events[2..]] });
        Broken(
            "I3",
            whole with
            {
                Events = whole.Events.SetItem(3, whole.Events[3] with { Stored = whole.Events[3].Stored with { Actor = "mallory" } }),
            }
        );
        Broken("I3", whole with { Row = whole.Row with { LastEventSeq = whole.Row.LastEventSeq + 1 } });
        Broken("I4", Sealed(whole, [.. whole.Events, Copy(whole, EventTypes.StepOutput)]));
        Broken("I4", whole with { Row = whole.Row with { Live = true } });
        Broken("moves", Changed(whole, EventTypes.SessionAssigned, p => p["to"] = "completed"));
        Broken("moves", Changed(whole, EventTypes.SessionAssigned, p => p["from"] = "paused"));
        Broken("I5", Sealed(whole, Insert(whole, EventTypes.StepCompleted)));
        Broken("I5", Sealed(whole, Insert(whole, EventTypes.StepStarted)));
        Broken("I5", Changed(whole, EventTypes.StepOutput, p => p["stream_seq"] = 7));
        Broken("I6", Changed(whole, EventTypes.SessionAssigned, p => p["attempt"] = 3));
        Broken("I6", Retold(whole, EventTypes.StepCompleted, e => e with { Actor = "worker:zombie" }));
        Broken("I2", Changed(whole, EventTypes.PolicyDecided, p => p["digest"] = new string('0', 64)));
        Broken("I2", Changed(whole, EventTypes.PolicyDecided, p => p["verdict"] = "deny"));
        Broken("I2", Sealed(whole, [.. whole.Events.RemoveAll(e => e.Stored.EventType == EventTypes.PolicyDecided && e.Stored.StepNumber == 2)]));
        Broken(
            "I2",
            Changed(
                whole,
                EventTypes.ApprovalResolved,
                p => p["digest"] = new string('0', 64),
                step: e => !e.Payload.Contains("\"automatic\":true", StringComparison.Ordinal)
            )
        );
        Broken(
            "I2",
            Changed(
                whole,
                EventTypes.ApprovalResolved,
                p => p["attempts"] = new JsonArray(2),
                step: e => !e.Payload.Contains("\"automatic\":true", StringComparison.Ordinal)
            )
        );
        Broken("I2", whole with { Approvals = whole.Approvals.SetItem(0, whole.Approvals[0] with { Digest = "other" }) });
        Broken("I8", whole with { Audit = whole.Audit.RemoveAll(a => a.Detail?.EndsWith(" > failed", StringComparison.Ordinal) == true) });
        Broken("I8", whole with { Audit = [.. whole.Audit.Select(a => a with { Transaction = a.Transaction + 1_000_000 })] });
        Broken("I8", whole with { Audit = whole.Audit.RemoveAll(a => a.Action == "approval.decide") });
        Broken("tables", whole with { Row = whole.Row with { State = "completed" } });
        Broken("tables", whole with { Row = whole.Row with { CurrentStep = 9 } });
        Broken("tables", whole with { Steps = whole.Steps.SetItem(0, whole.Steps[0] with { ExitCode = 9 }) });
        Broken("tables", whole with { Assignments = whole.Assignments.SetItem(0, whole.Assignments[0] with { Status = "active" }) });
        Broken("tables", whole with { Assignments = [] });
        Broken(
            "left",
            whole with
            {
                Approvals = [.. whole.Approvals.Select(a => a with { Undecided = true, State = "notified" })],
            },
            alsoOthers: true
        );
        Broken("I1", whole, whole with { Row = whole.Row with { Id = new(number + 1) }, Assignments = [] }, alsoOthers: true);
        Broken("I6", whole, whole with { Row = whole.Row with { Id = new(number + 1), TicketId = "HISTORY-2" } }, alsoOthers: true);
    }

    private static void Broken(string rule, StoredSession session, bool alsoOthers = false) => Judge(rule, [session], alsoOthers);

    private static void Broken(string rule, StoredSession one, StoredSession other, bool alsoOthers) => Judge(rule, [one, other], alsoOthers);

    private static void Judge(string rule, StoredSession[] sessions, bool alsoOthers)
    {
        var found = HistoryChecker.Check(sessions);
        found.ShouldContain(v => v.Rule == rule, $"{rule} was not found, but {string.Join("; ", found)}");
        if (!alsoOthers) found.Select(v => v.Rule).Distinct().Where(r => r is "I1" or "I3" && r != rule).ShouldBeEmpty(string.Join("; ", found));
    }

    private static StoredSession Changed(StoredSession whole, string type, Action<JsonObject> change, Func<StoredEvent, bool>? step = null) =>
        Retold(
            whole,
            type,
            e =>
            {
                var payload = JsonNode.Parse(e.Payload)!.AsObject();
                change(payload);
                return e with { Payload = payload.ToJsonString() };
            },
            step
        );

    private static StoredSession Retold(StoredSession whole, string type, Func<StoredEvent, StoredEvent> change, Func<StoredEvent, bool>? step = null)
    {
        var at = whole.Events.ToList().FindIndex(e => e.Stored.EventType == type && (step is null || step(e.Stored)));
        at.ShouldBeGreaterThanOrEqualTo(0, type);
        return Sealed(whole, [.. whole.Events.SetItem(at, whole.Events[at] with { Stored = change(whole.Events[at].Stored) })]);
    }

    private static EventRow Copy(StoredSession whole, string type) => whole.Events.First(e => e.Stored.EventType == type);

    /// <summary>Returns the events with a duplicate inserted after the first event of the given type.</summary>
    private static ImmutableArray<EventRow> Insert(StoredSession whole, string type) =>
        whole.Events.Insert(whole.Events.IndexOf(Copy(whole, type)) + 1, Copy(whole, type));

    /// <summary>Renumbers the events and recomputes the hash chain, so that only their content is wrong.</summary>
    private static StoredSession Sealed(StoredSession whole, ImmutableArray<EventRow> events)
    {
        var previous = EventChain.ComputeGenesisHash(whole.Tenant, whole.Id);
        var all = ImmutableArray.CreateBuilder<EventRow>();
        foreach (var row in events)
        {
            var stored = EventChain.WithChainHash(previous, row.Stored with { EventId = all.Count + 1 });
            previous = stored.Hash;
            all.Add(row with { Stored = stored });
        }

        return whole with { Events = all.ToImmutable(), Row = whole.Row with { LastEventSeq = all.Count, HeadHash = previous } };
    }
}
