using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Contracts.Wire;

/// <summary>Tests that this release can read JSON records written by older releases.</summary>
public sealed class RecordResolverTests
{
    [Fact]
    public void Deserialize_NewerMembersMissing_UsesRecordDefaults()
    {
        var worker = Deserialize<WorkerView>("""{"worker_id":"w","state":"idle"}""");
        worker.Capabilities.ShouldBeEmpty();
        worker.Labels.ShouldBeEmpty();
        (worker.NetworkSegment, worker.MaxConcurrency).ShouldBe(("any", 1));
        Deserialize<AgentRegistration>("""{"capabilities":[],"network_segment":"any","environments":[]}""").Sandbox.ShouldBeEmpty();
    }

    [Fact]
    public void Deserialize_ApprovalFromOlderRelease_HasEmptyCollections()
    {
        var json = JsonSerializer.SerializeToNode(CreateApproval(), WireJson.Options)!.AsObject();
        json["request"]!.AsObject().Remove("steps").ShouldBeTrue();
        json["request"]!.AsObject().Remove("rules").ShouldBeTrue();
        json["request"]!.AsObject().Remove("attempts").ShouldBeTrue();
        json.Remove("votes").ShouldBeTrue();
        var approval = Deserialize<Approval>(json.ToJsonString());
        approval.Request.Steps.ShouldBeEmpty();
        approval.Request.Rules.ShouldBeEmpty();
        approval.Request.Attempts.ShouldBeEmpty();
        approval.Votes.ShouldBeEmpty();
        JsonSerializer.Serialize(approval, WireJson.Options).ShouldContain("\"steps\":[]");
    }

    [Fact]
    public void Deserialize_ConstructorArrayMissing_IsEmpty()
        => Deserialize<HeartbeatReply>("""{"state":"idle"}""").Revoked.ShouldBeEmpty();

    [Fact]
    public void Deserialize_RequiredMemberMissing_Throws()
        => Should.Throw<JsonException>(() => Deserialize<WorkerView>("""{"state":"idle"}"""));

    /// <summary>Digests are computed from the serialized JSON, so the member order must match the source-generated serializer.</summary>
    [Fact]
    public void GetTypeInfo_EveryRecord_KeepsGeneratedMemberOrder()
    {
        var generated = new JsonSerializerOptions(WireJson.Options) { TypeInfoResolver = WireJsonContext.Default };
        var (seen, pending) = (
            new HashSet<Type>(),
            new Stack<Type>([
                typeof(SessionView),
                typeof(SessionPlan),
                typeof(AgentFrame),
                typeof(Approval),
                typeof(WorkerView),
                typeof(CommandFrame),
                typeof(AssignFrame),
                typeof(StepResultFrame),
            ])
        );
        while (pending.TryPop(out var type))
        {
            if (!seen.Add(type) || !generated.TryGetTypeInfo(type, out var expected))
                continue;
            if (expected.ElementType is { } element)
                pending.Push(element);
            if (expected.Kind != JsonTypeInfoKind.Object)
                continue;
            WireJson
                .Options.GetTypeInfo(type)
                .Properties.Where(IsWritten)
                .Select(p => p.Name)
                .ShouldBe(expected.Properties.Where(IsWritten).Select(p => p.Name), type.Name);
            foreach (var property in expected.Properties)
                pending.Push(property.PropertyType);
        }

        seen.Count.ShouldBeGreaterThan(30);

        static bool IsWritten(JsonPropertyInfo property) => property.Get is not null;
    }

    private static T Deserialize<T>(string json) => JsonSerializer.Deserialize<T>(json, WireJson.Options)!;

    private static Approval CreateApproval() => new()
    {
        Version = 1,
        State = ApprovalState.Notified,
        Request = new ApprovalRequest
        {
            ApprovalId = new ApprovalId("appr-7-1"),
            Session = new SessionId(7),
            Tenant = new TenantId("demo"),
            TicketId = "INC-1",
            RunbookId = "rb",
            Title = "t",
            RequestedBy = "olga",
            Environment = TargetEnvironment.Prod,
            StepNumbers = [1],
            Commands = [new StepCommand { Argv = ["true"] }],
            BlastRadius = BlastRadius.Low,
            Quorum = "1 of approver",
            Digest = "d",
            RequestedAt = DateTimeOffset.UnixEpoch,
            ExpiresAt = DateTimeOffset.UnixEpoch.AddMinutes(10),
        },
    };
}
