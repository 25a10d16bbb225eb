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
    public void MembersThatCameLater_Read_HaveTheRecordsOwnValues()
    {
        var worker = Read<WorkerView>("""{"worker_id":"w","state":"idle"}""");
        worker.Capabilities.ShouldBeEmpty();
        worker.Labels.ShouldBeEmpty();
        (worker.NetworkSegment, worker.MaxConcurrency).ShouldBe(("any", 1));
        Read<AgentRegistration>("""{"capabilities":[],"network_segment":"any","environments":[]}""").Sandbox.ShouldBeEmpty();
    }

    [Fact]
    public void ApprovalOfAnOlderRelease_ReadAndWritten_IsWhole()
    {
        var task = JsonSerializer.SerializeToNode(Sample(), WireJson.Options)!.AsObject();
        task["request"]!.AsObject().Remove("steps").ShouldBeTrue();
        task["request"]!.AsObject().Remove("rules").ShouldBeTrue();
        task["request"]!.AsObject().Remove("attempts").ShouldBeTrue();
        task.Remove("votes").ShouldBeTrue();
        var read = Read<Approval>(task.ToJsonString());
        read.Request.Steps.ShouldBeEmpty();
        read.Request.Rules.ShouldBeEmpty();
        read.Request.Attempts.ShouldBeEmpty();
        read.Votes.ShouldBeEmpty();
        JsonSerializer.Serialize(read, WireJson.Options).ShouldContain("\"steps\":[]");
    }

    [Fact]
    public void ArrayInAConstructor_Absent_IsEmpty()
        => Read<HeartbeatReply>("""{"state":"idle"}""").Revoked.ShouldBeEmpty();

    [Fact]
    public void RequiredMember_Absent_IsStillRefused()
        => Should.Throw<JsonException>(() => Read<WorkerView>("""{"state":"idle"}"""));

    /// <summary>Digests are computed from the serialized JSON, so the member order must match the source-generated serializer.</summary>
    [Fact]
    public void EveryRecord_Members_AreThoseOfTheGeneratedCodeInItsOrder()
    {
        var generated = new JsonSerializerOptions(WireJson.Options) { TypeInfoResolver = WireJsonContext.Default };
        var (seen, open) = (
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
        while (open.TryPop(out var type))
        {
            if (!seen.Add(type) || !generated.TryGetTypeInfo(type, out var wanted))
                continue;
            if (wanted.ElementType is { } element)
                open.Push(element);
            if (wanted.Kind != JsonTypeInfoKind.Object)
                continue;
            WireJson
                .Options.GetTypeInfo(type)
                .Properties.Where(IsWritten)
                .Select(p => p.Name)
                .ShouldBe(wanted.Properties.Where(IsWritten).Select(p => p.Name), type.Name);
            foreach (var property in wanted.Properties)
                open.Push(property.PropertyType);
        }

        seen.Count.ShouldBeGreaterThan(30);

        static bool IsWritten(JsonPropertyInfo property) => property.Get is not null;
    }

    private static T Read<T>(string json) => JsonSerializer.Deserialize<T>(json, WireJson.Options)!;

    private static Approval Sample() => new()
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
