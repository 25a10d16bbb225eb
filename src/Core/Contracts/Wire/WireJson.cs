using System.Text.Encodings.Web;
using System.Text.Json.Serialization;
using Cavra.Actors.Access;
using Cavra.Actors.Accounts;
using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Clouds;
using Cavra.Actors.Comments;
using Cavra.Actors.Credentials;
using Cavra.Actors.Databases;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Grants;
using Cavra.Actors.Hooks;
using Cavra.Actors.Hosts;
using Cavra.Actors.Investigations;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Notifications;
using Cavra.Actors.OnCall;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;
using Cavra.Actors.Subjects;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Wire;

/// <summary>
/// The JSON settings for API types: snake_case names, RFC 3339 timestamps with milliseconds, explicit nulls and source-generated metadata.
/// </summary>
public static class WireJson
{
    /// <summary>Options for reading and writing the types of <see cref="WireJsonContext"/>.</summary>
    public static JsonSerializerOptions Options { get; } = CreateOptions(JsonUnmappedMemberHandling.Skip);

    /// <summary>
    /// Like <see cref="Options"/>, but rejects unknown members. Used for user request bodies, where a typo such as <c>aproved</c> must not
    /// result in an approval.
    /// </summary>
    public static JsonSerializerOptions Strict { get; } = CreateOptions(JsonUnmappedMemberHandling.Disallow);

    private static JsonSerializerOptions CreateOptions(JsonUnmappedMemberHandling unmappedHandling)
    {
        var options = new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
            DictionaryKeyPolicy = null,
            UnmappedMemberHandling = unmappedHandling,
            AllowOutOfOrderMetadataProperties = true,
            AllowDuplicateProperties = false,
            MaxDepth = 32,
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            TypeInfoResolver = new RecordJsonTypeInfoResolver(WireJsonContext.Default),
        };
        options.Converters.Add(new InstantJsonConverter());
        options.MakeReadOnly();
        return options;
    }
}

/// <summary>The source-generated JSON metadata for API and worker protocol types.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, Converters = [typeof(InstantJsonConverter)])]
[JsonSerializable(typeof(ImmutableArray<PreviewEstimate>))]
[JsonSerializable(typeof(SessionView))]
[JsonSerializable(typeof(StepPage))]
[JsonSerializable(typeof(RunHostPage))]
[JsonSerializable(typeof(StepHostPage))]
[JsonSerializable(typeof(SessionPlan))]
[JsonSerializable(typeof(WhyView))]
[JsonSerializable(typeof(AgentFrame))]
[JsonSerializable(typeof(AgentRegistration))]
[JsonSerializable(typeof(AgentHeartbeat))]
[JsonSerializable(typeof(HeartbeatReply))]
[JsonSerializable(typeof(WorkerView))]
[JsonSerializable(typeof(ApprovalItem))]
[JsonSerializable(typeof(Approval))]
[JsonSerializable(typeof(FeatureFlagView))]
[JsonSerializable(typeof(BreakGlassItem))]
[JsonSerializable(typeof(Page<OnCallNow>))]
[JsonSerializable(typeof(ImmutableArray<BreakGlassItem>))]
[JsonSerializable(typeof(RunbookSummary))]
[JsonSerializable(typeof(ImmutableArray<RunbookProblem>))]
[JsonSerializable(typeof(ImmutableArray<RuleHit>))]
[JsonSerializable(typeof(AuditEntry))]
[JsonSerializable(typeof(Page<SessionView>))]
[JsonSerializable(typeof(Page<ApprovalItem>))]
[JsonSerializable(typeof(Page<Grant>))]
[JsonSerializable(typeof(Page<AuditEntry>))]
[JsonSerializable(typeof(RunbookProposal))]
[JsonSerializable(typeof(PolicyProposal))]
[JsonSerializable(typeof(ImmutableArray<PolicyProposal>))]
[JsonSerializable(typeof(TargetProposal))]
[JsonSerializable(typeof(UserProposal))]
[JsonSerializable(typeof(AccessTarget))]
[JsonSerializable(typeof(LeaseNote))]
[JsonSerializable(typeof(ImmutableArray<LeaseNote>))]
[JsonSerializable(typeof(CredentialRun))]
[JsonSerializable(typeof(InventoryHost))]
[JsonSerializable(typeof(KubernetesCluster))]
[JsonSerializable(typeof(InventoryDatabase))]
[JsonSerializable(typeof(InventoryCloud))]
[JsonSerializable(typeof(SqlResultPage))]
[JsonSerializable(typeof(StepMatches))]
[JsonSerializable(typeof(UndoOffer))]
[JsonSerializable(typeof(ServiceAccount))]
[JsonSerializable(typeof(AgentStop))]
[JsonSerializable(typeof(CredentialLease))]
[JsonSerializable(typeof(ImmutableArray<CredentialLease>))]
[JsonSerializable(typeof(RunComment))]
[JsonSerializable(typeof(Investigation))]
[JsonSerializable(typeof(ImmutableArray<TicketVisit>))]
[JsonSerializable(typeof(NotebookProgress))]
[JsonSerializable(typeof(Hook))]
[JsonSerializable(typeof(HookDelivery))]
[JsonSerializable(typeof(RoutedAlert))]
[JsonSerializable(typeof(NotificationChannel))]
[JsonSerializable(typeof(RunbookSource))]
[JsonSerializable(typeof(RunbookOrigin))]
[JsonSerializable(typeof(Schedule))]
[JsonSerializable(typeof(ImmutableArray<ScheduleRun>))]
public sealed partial class WireJsonContext : JsonSerializerContext;
