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
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

public class SessionEventJsonTests
{
    [Fact]
    public void EveryEventTypeOfTheContract_HasItsRecord()
    {
        var names = typeof(EventTypes).GetFields(BindingFlags.Public | BindingFlags.Static).Select(f => (string)f.GetRawConstantValue()!);

        SessionEventSerializer.EventTypeNames.Order().ShouldBe(names.Order());
    }

    [Fact]
    public void MovingEvent_HasFromToReason_AndOneThatDoesNotMoveHasNone()
    {
        var play = new SessionPlay(Steps(2)).Ready().Succeed();
        var decided = play.Stored.Where(e => e.EventType == EventTypes.PolicyDecided).Select(e => JsonDocument.Parse(e.Payload).RootElement).ToList();

        decided[0].GetProperty("from").GetString().ShouldBe("assigning_worker");
        decided[0].GetProperty("to").GetString().ShouldBe("executing");
        decided[0].GetProperty("reason").ValueKind.ShouldBe(JsonValueKind.Null);
        decided[1].TryGetProperty("from", out _).ShouldBeFalse();
        decided[1].TryGetProperty("reason", out _).ShouldBeFalse();
        decided[1].GetProperty("verdict").GetString().ShouldBe("allow");
        decided[1].GetProperty("rules")[0].GetProperty("id").GetString().ShouldBe("scope.allow");
    }

    [Fact]
    public void Payload_DoesNotRepeatTheEventsNameOrTheSessionsReason()
    {
        var play = new SessionPlay(Steps(2).AutomaticAt(1)).Ready().Succeed().Fail();

        foreach (var payload in play.Stored.Select(e => JsonDocument.Parse(e.Payload).RootElement))
        {
            payload.TryGetProperty("type", out _).ShouldBeFalse();
            payload.TryGetProperty("state_reason", out _).ShouldBeFalse();
        }
    }

    [Fact]
    public void AssignmentEvents_CarryTheContractsMembers()
    {
        var play = new SessionPlay(Steps(1)).Offer();
        play.TimePasses(TimeSpan.FromSeconds(5));

        var assigned = Payload(play, EventTypes.SessionAssigned);
        assigned.GetProperty("worker_id").GetString().ShouldBe("worker-a");
        assigned.GetProperty("assignment_id").GetString().ShouldBe("asg-7-1");
        assigned.GetProperty("attempt").GetInt32().ShouldBe(1);
        var failed = Payload(play, EventTypes.SessionAssignmentFailed);
        failed.GetProperty("reason").GetString().ShouldBe("no_ack");
        failed.GetProperty("from").GetString().ShouldBe("assigning_worker");
        failed.GetProperty("to").GetString().ShouldBe("queued");
    }

    [Fact]
    public void Vote_StandsFlatInThePayload_AndIsReadBackWhole()
    {
        var play = new SessionPlay(Steps(1).GatedAt(1)).Ready();
        var vote = new ApprovalVote("anna", "sre", true, "fine", play.Now) { Held = ["approver", "sre"], Owner = "olga", BreakGlass = "bg-1" };
        play.See(ApprovalState.Approved, null, [vote]);

        var stored = play.Stored.Single(e => e.EventType == EventTypes.ApprovalVote);

        JsonNode.Parse(stored.Payload)!.AsObject().Select(m => m.Key).Order().ShouldBe([
            "approval_id", "approved", "break_glass", "by", "digest", "held", "notes", "owner", "quorum", "role", "step_numbers", "voted_at",
        ]);
        var read = SessionEventSerializer.Deserialize(stored).ShouldBeOfType<ApprovalVoted>().Vote;
        read.Held.ShouldBe(vote.Held);
        (read with { Held = vote.Held }).ShouldBe(vote);
    }

    [Fact]
    public void StepResult_CarriesTheContractsMembers()
    {
        var play = new SessionPlay(Steps(1)).Ready().Fail();

        var failed = Payload(play, EventTypes.StepFailed);
        failed.GetProperty("exit_code").GetInt32().ShouldBe(1);
        failed.GetProperty("execution_ms").GetInt64().ShouldBe(5);
        failed.GetProperty("attempt").GetInt32().ShouldBe(1);
        failed.GetProperty("outcome").GetString().ShouldBe("failed");
        failed.GetProperty("reason").GetString().ShouldBe("exit_code");
    }

    [Fact]
    public void F04_MembersOfANewerVersion_AreSkipped()
    {
        var play = new SessionPlay(Steps(1)).Ready();
        var stored = play.Stored[^1];

        var read = SessionEventSerializer.Deserialize(stored with { Payload = stored.Payload.Insert(1, "\"of_tomorrow\":{\"a\":[1]},") });

        read.ShouldBeOfType<PolicyDecided>().Digest.ShouldBe("digest-1");
    }

    [Fact]
    public void F04_EventTypeOfANewerVersion_IsRefusedVisibly()
    {
        var stored = new SessionPlay(Steps(1)).Stored[0] with { EventType = "session.teleported" };

        Should.Throw<NotSupportedException>(() => SessionEventSerializer.Deserialize(stored)).Message.ShouldContain("session.teleported");
    }

    [Fact]
    public void UnknownEnumValue_IsRefusedVisibly()
    {
        var stored = new SessionPlay(Steps(1)).Stored[1];

        Should.Throw<InvalidOperationException>(() =>
            SessionEventSerializer.Deserialize(stored with { Payload = stored.Payload.Replace("queued", "floating", StringComparison.Ordinal) })
        );
    }

    /// <summary>Simulates payloads written by an older release, which lack the members added later.</summary>
    [Fact]
    public void F04_ArraysThatCameLater_AreEmpty()
    {
        var play = new SessionPlay(Steps(2)).Ready().Succeed();
        var looked = 0;
        foreach (var stored in play.Stored)
        {
            var payload = JsonNode.Parse(stored.Payload)!.AsObject();
            var type = SessionEventSerializer.Deserialize(stored).GetType();
            // Skip arrays that are omitted when empty: they deserialize as default, and their readers handle that.
            foreach (var property in type.GetProperties().Where(
                p => IsArray(p.PropertyType) && !p.IsDefined(typeof(RequiredMemberAttribute)) && !p.IsDefined(typeof(JsonIgnoreAttribute))))
            {
                payload.Remove(JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name));
                var read = SessionEventSerializer.Deserialize(stored with { Payload = payload.ToJsonString() });
                var isAbsent = property.PropertyType.GetProperty(nameof(ImmutableArray<>.IsDefault))!.GetValue(property.GetValue(read));
                isAbsent.ShouldBe(false, $"{type.Name}.{property.Name}");
                looked++;
            }
        }

        looked.ShouldBeGreaterThan(1);

        static bool IsArray(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>);
    }

    /// <summary>The hash chain covers the JSON text, so the member order must match the source-generated serializer.</summary>
    [Fact]
    public void EveryEvent_Members_AreThoseOfTheGeneratedCodeInItsOrder()
    {
        var generated = new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
            TypeInfoResolver = SessionEventJsonContext.Default,
        };
        var records = new JsonSerializerOptions(generated) { TypeInfoResolver = new RecordJsonTypeInfoResolver(SessionEventJsonContext.Default) };
        var events = typeof(SessionEvent).Assembly.GetTypes().Where(t => !t.IsAbstract && t.IsAssignableTo(typeof(SessionEvent)));
        var (seen, open) = (new HashSet<Type>(), new Stack<Type>(events));
        while (open.TryPop(out var type))
        {
            if (!seen.Add(type) || !generated.TryGetTypeInfo(type, out var wanted)) continue;
            if (wanted.ElementType is { } element) open.Push(element);
            if (wanted.Kind != JsonTypeInfoKind.Object) continue;
            Written(records.GetTypeInfo(type)).ShouldBe(Written(wanted), type.Name);
            foreach (var property in wanted.Properties) open.Push(property.PropertyType);
        }

        seen.Count.ShouldBeGreaterThan(30);

        static IEnumerable<string> Written(JsonTypeInfo type) => type.Properties.Where(p => p.Get is not null).Select(p => p.Name);
    }

    [Fact]
    public void StoredEvents_FormAnIntactChain()
    {
        var play = new SessionPlay(Steps(2)).Ready().Succeed().Succeed();

        EventChain.FindFirstBreak(Demo, Number, play.Stored).ShouldBeNull();
        EventChain.FindFirstBreak(Demo, Number, [.. play.Stored.Take(3), play.Stored[3] with { Actor = "mallory" }]).ShouldNotBeNull().EventId.ShouldBe(4);
    }

    [Fact]
    public void HistoryWithoutAllButTheLastOutput_FoldsToTheSameState()
    {
        var play = new SessionPlay(Steps(1)).Ready();
        for (var seq = 1; seq <= 5; seq++) play.Tell(play.Output(seq, "héllo\n"));
        var outputs = play.Stored.Where(e => e.EventType == EventTypes.StepOutput).ToList();
        var pruned = play.History() with { Events = [.. play.Stored.Except(outputs.Take(4))] };

        SessionPlay.Text(SessionHistoryFold.ReplayEvents(pruned)!).ShouldBe(SessionPlay.Text(play.It));
        play.It.Run!.Bytes.ShouldBe(35);
    }

    private static JsonElement Payload(SessionPlay play, string type) =>
        JsonDocument.Parse(play.Stored.Last(e => e.EventType == type).Payload).RootElement;
}
