using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class SessionEventSerializerTests
{
    [Fact]
    public void EventTypeNames_ComparedToContract_AreComplete()
    {
        var names = typeof(EventTypes).GetFields(BindingFlags.Public | BindingFlags.Static).Select(f => (string)f.GetRawConstantValue()!);

        SessionEventSerializer.EventTypeNames.Order().ShouldBe(names.Order());
    }

    [Fact]
    public void Serialize_FromToAndReason_AppearOnlyOnStateChange()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker().SucceedStep();
        var decided = scenario.StoredEvents.Where(e => e.EventType == EventTypes.PolicyDecided)
            .Select(e => JsonDocument.Parse(e.Payload).RootElement).ToList();

        decided[0].GetProperty("from").GetString().ShouldBe("assigning_worker");
        decided[0].GetProperty("to").GetString().ShouldBe("executing");
        decided[0].GetProperty("reason").ValueKind.ShouldBe(JsonValueKind.Null);
        decided[1].TryGetProperty("from", out _).ShouldBeFalse();
        decided[1].TryGetProperty("reason", out _).ShouldBeFalse();
        decided[1].GetProperty("verdict").GetString().ShouldBe("allow");
        decided[1].GetProperty("rules")[0].GetProperty("id").GetString().ShouldBe("scope.allow");
    }

    [Fact]
    public void Serialize_AnyEvent_OmitsTypeAndStateReason()
    {
        var scenario = new SessionScenario(Steps(2).WithAutomaticGatesAt(1)).AssignWorker().SucceedStep().FailStep();

        foreach (var payload in scenario.StoredEvents.Select(e => JsonDocument.Parse(e.Payload).RootElement))
        {
            payload.TryGetProperty("type", out _).ShouldBeFalse();
            payload.TryGetProperty("state_reason", out _).ShouldBeFalse();
        }
    }

    [Fact]
    public void Serialize_AssignmentEvents_HaveContractFields()
    {
        var scenario = new SessionScenario(Steps(1)).OfferWorker();
        scenario.AdvanceTime(TimeSpan.FromSeconds(5));

        var assigned = GetLastPayload(scenario, EventTypes.SessionAssigned);
        assigned.GetProperty("worker_id").GetString().ShouldBe("worker-a");
        assigned.GetProperty("assignment_id").GetString().ShouldBe("asg-7-1");
        assigned.GetProperty("attempt").GetInt32().ShouldBe(1);
        var failed = GetLastPayload(scenario, EventTypes.SessionAssignmentFailed);
        failed.GetProperty("reason").GetString().ShouldBe("no_ack");
        failed.GetProperty("from").GetString().ShouldBe("assigning_worker");
        failed.GetProperty("to").GetString().ShouldBe("queued");
    }

    [Fact]
    public void Serialize_VoteEvent_IsFlatAndRoundTrips()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        var vote = new ApprovalVote("anna", "sre", true, "fine", scenario.Now) { Held = ["approver", "sre"], Owner = "olga", BreakGlass = "bg-1" };
        scenario.ApplyApprovalUpdate(ApprovalState.Approved, null, [vote]);

        var stored = scenario.StoredEvents.Single(e => e.EventType == EventTypes.ApprovalVote);

        JsonNode.Parse(stored.Payload)!.AsObject().Select(m => m.Key).Order().ShouldBe([
            "approval_id", "approved", "break_glass", "by", "digest", "held", "notes", "owner", "quorum", "role", "step_numbers", "voted_at",
        ]);
        var deserializedVote = SessionEventSerializer.Deserialize(stored).ShouldBeOfType<ApprovalVoted>().Vote;
        deserializedVote.Held.ShouldBe(vote.Held);
        (deserializedVote with { Held = vote.Held }).ShouldBe(vote);
    }

    [Fact]
    public void Serialize_FailedStep_HasContractFields()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker().FailStep();

        var failed = GetLastPayload(scenario, EventTypes.StepFailed);
        failed.GetProperty("exit_code").GetInt32().ShouldBe(1);
        failed.GetProperty("execution_ms").GetInt64().ShouldBe(5);
        failed.GetProperty("attempt").GetInt32().ShouldBe(1);
        failed.GetProperty("outcome").GetString().ShouldBe("failed");
        failed.GetProperty("reason").GetString().ShouldBe("exit_code");
    }

    [Fact]
    public void F04_Deserialize_UnknownMembers_AreIgnored()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();
        var stored = scenario.StoredEvents[^1];

        var deserialized = SessionEventSerializer.Deserialize(stored with { Payload = stored.Payload.Insert(1, "\"of_tomorrow\":{\"a\":[1]},") });

        deserialized.ShouldBeOfType<PolicyDecided>().Digest.ShouldBe("digest-1");
    }

    [Fact]
    public void F04_Deserialize_UnknownEventType_Throws()
    {
        var stored = new SessionScenario(Steps(1)).StoredEvents[0] with { EventType = "session.teleported" };

        Should.Throw<NotSupportedException>(() => SessionEventSerializer.Deserialize(stored)).Message.ShouldContain("session.teleported");
    }

    [Fact]
    public void Deserialize_UnknownEnumValue_Throws()
    {
        var stored = new SessionScenario(Steps(1)).StoredEvents[1];

        Should.Throw<InvalidOperationException>(() =>
            SessionEventSerializer.Deserialize(stored with { Payload = stored.Payload.Replace("queued", "floating", StringComparison.Ordinal) })
        );
    }

    /// <summary>Simulates payloads written by an older release, which lack the members added later.</summary>
    [Fact]
    public void F04_Deserialize_MissingArrayMembers_AreEmpty()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker().SucceedStep();
        var checkedCount = 0;
        foreach (var stored in scenario.StoredEvents)
        {
            var payload = JsonNode.Parse(stored.Payload)!.AsObject();
            var type = SessionEventSerializer.Deserialize(stored).GetType();
            // Skip arrays that are omitted when empty: they deserialize as default, and their readers handle that.
            foreach (var property in type.GetProperties().Where(
                p => IsImmutableArray(p.PropertyType) && !p.IsDefined(typeof(RequiredMemberAttribute)) && !p.IsDefined(typeof(JsonIgnoreAttribute))))
            {
                payload.Remove(JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name));
                var deserialized = SessionEventSerializer.Deserialize(stored with { Payload = payload.ToJsonString() });
                var isAbsent = property.PropertyType.GetProperty(nameof(ImmutableArray<>.IsDefault))!.GetValue(property.GetValue(deserialized));
                isAbsent.ShouldBe(false, $"{type.Name}.{property.Name}");
                checkedCount++;
            }
        }

        checkedCount.ShouldBeGreaterThan(1);

        static bool IsImmutableArray(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>);
    }

    /// <summary>The hash chain covers the JSON text, so the member order must match the source-generated serializer.</summary>
    [Fact]
    public void GetTypeInfo_EveryEvent_KeepsGeneratedMemberOrder()
    {
        var generated = new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
            TypeInfoResolver = SessionEventJsonContext.Default,
        };
        var records = new JsonSerializerOptions(generated) { TypeInfoResolver = new RecordJsonTypeInfoResolver(SessionEventJsonContext.Default) };
        var events = typeof(SessionEvent).Assembly.GetTypes().Where(t => !t.IsAbstract && t.IsAssignableTo(typeof(SessionEvent)));
        var (seen, pending) = (new HashSet<Type>(), new Stack<Type>(events));
        while (pending.TryPop(out var type))
        {
            if (!seen.Add(type) || !generated.TryGetTypeInfo(type, out var expected)) continue;
            if (expected.ElementType is { } element) pending.Push(element);
            if (expected.Kind != JsonTypeInfoKind.Object) continue;
            GetSerializedNames(records.GetTypeInfo(type)).ShouldBe(GetSerializedNames(expected), type.Name);
            foreach (var property in expected.Properties) pending.Push(property.PropertyType);
        }

        seen.Count.ShouldBeGreaterThan(30);

        static IEnumerable<string> GetSerializedNames(JsonTypeInfo type) => type.Properties.Where(p => p.Get is not null).Select(p => p.Name);
    }

    [Fact]
    public void FindFirstBreak_StoredEvents_FindsOnlyTamperedEvent()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker().SucceedStep().SucceedStep();

        EventChain.FindFirstBreak(Demo, TestSessionId, scenario.StoredEvents).ShouldBeNull();
        EventChain.FindFirstBreak(Demo, TestSessionId, [.. scenario.StoredEvents.Take(3), scenario.StoredEvents[3] with { Actor = "mallory" }])
            .ShouldNotBeNull().EventId.ShouldBe(4);
    }

    [Fact]
    public void ReplayEvents_OnlyLastOutputKept_ProducesSameState()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();
        for (var seq = 1; seq <= 5; seq++) scenario.ReportFrame(scenario.CreateOutput(seq, "héllo\n"));
        var outputs = scenario.StoredEvents.Where(e => e.EventType == EventTypes.StepOutput).ToList();
        var pruned = scenario.GetHistory() with { Events = [.. scenario.StoredEvents.Except(outputs.Take(4))] };

        SessionScenario.SerializeState(SessionHistoryFold.ReplayEvents(pruned)!).ShouldBe(SessionScenario.SerializeState(scenario.Current));
        scenario.Current.Run!.Bytes.ShouldBe(35);
    }

    private static JsonElement GetLastPayload(SessionScenario scenario, string type) =>
        JsonDocument.Parse(scenario.StoredEvents.Last(e => e.EventType == type).Payload).RootElement;
}
