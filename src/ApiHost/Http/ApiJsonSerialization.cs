using System.Text.Encodings.Web;
using System.Text.Json.Serialization;
using Cavra.Actors.Access;
using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Assurance;
using Cavra.Actors.ApiHost.Endpoints.BreakGlass;
using Cavra.Actors.ApiHost.Endpoints.Copying;
using Cavra.Actors.ApiHost.Endpoints.Credentials;
using Cavra.Actors.ApiHost.Endpoints.Databases;
using Cavra.Actors.ApiHost.Endpoints.Demo;
using Cavra.Actors.ApiHost.Endpoints.Diagnostics;
using Cavra.Actors.ApiHost.Endpoints.Evidence;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Endpoints.Hooks;
using Cavra.Actors.ApiHost.Endpoints.Hosts;
using Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;
using Cavra.Actors.ApiHost.Endpoints.Inputs;
using Cavra.Actors.ApiHost.Endpoints.Notifications;
using Cavra.Actors.ApiHost.Endpoints.Operations;
using Cavra.Actors.ApiHost.Endpoints.People;
using Cavra.Actors.ApiHost.Endpoints.Policy;
using Cavra.Actors.ApiHost.Endpoints.Removals;
using Cavra.Actors.ApiHost.Endpoints.Runbooks;
using Cavra.Actors.ApiHost.Endpoints.Schedules;
using Cavra.Actors.ApiHost.Endpoints.Sources;
using Cavra.Actors.ApiHost.Endpoints.Teams;
using Cavra.Actors.ApiHost.Endpoints.Workers;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Retention;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Comments;
using Cavra.Actors.Credentials;
using Cavra.Actors.Databases;
using Cavra.Actors.Grants;
using Cavra.Actors.Hooks;
using Cavra.Actors.Hosts;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Investigations;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;
using Cavra.Actors.Subjects;
using Cavra.Actors.UserAccounts.Management;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>JSON serializer options for the shared contract types and the API-only response types.</summary>
internal static class ApiJsonSerialization
{
    /// <summary>The same options as <see cref="WireJson.Options"/>, but with both source-generated contexts.</summary>
    public static JsonSerializerOptions Options { get; } = CreateOptions();

    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions(WireJson.Options)
        {
            TypeInfoResolver = new RecordJsonTypeInfoResolver(WireJsonContext.Default, ApiJsonContext.Default),
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };
        options.MakeReadOnly();
        return options;
    }
}

/// <summary>Source-generated JSON metadata for the response types that only the API uses.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, Converters = [typeof(InstantJsonConverter)])]
[JsonSerializable(typeof(DirectiveKind))]
[JsonSerializable(typeof(SessionEventList))]
[JsonSerializable(typeof(RunbookVersion))]
[JsonSerializable(typeof(SavedRunbook))]
[JsonSerializable(typeof(RunbookValidation))]
[JsonSerializable(typeof(EvidenceKeyList))]
[JsonSerializable(typeof(CliLoginAnswer))]
[JsonSerializable(typeof(RekeyAnswer))]
[JsonSerializable(typeof(SampleDataAnswer))]
[JsonSerializable(typeof(SlackLinkView))]
[JsonSerializable(typeof(SlackLinkCode))]
[JsonSerializable(typeof(DeletedSampleData))]
[JsonSerializable(typeof(BackoutAnswer))]
[JsonSerializable(typeof(DiagnosticReport))]
[JsonSerializable(typeof(SessionCounts))]
[JsonSerializable(typeof(SessionHistogram))]
[JsonSerializable(typeof(ChainView))]
[JsonSerializable(typeof(Page<EvidenceRun>))]
[JsonSerializable(typeof(RunbookStatistics))]
[JsonSerializable(typeof(CapacityHistory))]
[JsonSerializable(typeof(Page<HostStep>))]
[JsonSerializable(typeof(Page<HostResult>))]
[JsonSerializable(typeof(HostKeyScan))]
[JsonSerializable(typeof(Page<CredentialReference>))]
[JsonSerializable(typeof(RemovalPreview))]
[JsonSerializable(typeof(AccountOwner))]
[JsonSerializable(typeof(Page<NotificationConnectorView>))]
[JsonSerializable(typeof(WorkerEnrollment))]
[JsonSerializable(typeof(IssuedWorkerToken))]
[JsonSerializable(typeof(ControlReport))]
[JsonSerializable(typeof(CatalogPage))]
[JsonSerializable(typeof(Page<Person>))]
[JsonSerializable(typeof(RunPeople))]
[JsonSerializable(typeof(Page<AccountCall>))]
[JsonSerializable(typeof(PolicyTrialReport))]
[JsonSerializable(typeof(PolicyCheck))]
[JsonSerializable(typeof(PolicySuggestionResponse))]
[JsonSerializable(typeof(PolicyInForce))]
[JsonSerializable(typeof(PresetChoice))]
[JsonSerializable(typeof(PresetOverview))]
[JsonSerializable(typeof(AccessList))]
[JsonSerializable(typeof(Grant))]
[JsonSerializable(typeof(Page<Grant>))]
[JsonSerializable(typeof(AccessExplanation))]
[JsonSerializable(typeof(HostAccessList))]
[JsonSerializable(typeof(Page<TargetProposal>))]
[JsonSerializable(typeof(Page<UserProposal>))]
[JsonSerializable(typeof(UserList))]
[JsonSerializable(typeof(UserChangeOutcome))]
[JsonSerializable(typeof(UserRemovalPreview))]
[JsonSerializable(typeof(InvitationAnswer))]
[JsonSerializable(typeof(Page<PolicyProposal>))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(Page<WorkerView>))]
[JsonSerializable(typeof(Page<RunbookSummary>))]
[JsonSerializable(typeof(Page<RunbookProposal>))]
[JsonSerializable(typeof(RunbookLifeAnswer))]
[JsonSerializable(typeof(Page<RunComment>))]
[JsonSerializable(typeof(Page<Investigation>))]
[JsonSerializable(typeof(Notebook))]
[JsonSerializable(typeof(Page<PageFinding>))]
[JsonSerializable(typeof(Page<FeatureFlagView>))]
[JsonSerializable(typeof(Credential))]
[JsonSerializable(typeof(Page<Credential>))]
[JsonSerializable(typeof(Page<InventoryHost>))]
[JsonSerializable(typeof(Page<KubernetesCluster>))]
[JsonSerializable(typeof(Page<InventoryDatabase>))]
[JsonSerializable(typeof(Page<Actors.Clouds.InventoryCloud>))]
[JsonSerializable(typeof(DatabaseGrants))]
[JsonSerializable(typeof(Page<ServiceAccount>))]
[JsonSerializable(typeof(NewTokenAnswer))]
[JsonSerializable(typeof(AgentStopAnswer))]
[JsonSerializable(typeof(MeAnswer))]
[JsonSerializable(typeof(HostFileFormat))]
[JsonSerializable(typeof(HostImportAnswer))]
[JsonSerializable(typeof(HostSelectionAnswer))]
[JsonSerializable(typeof(HostCaAnswer))]
[JsonSerializable(typeof(CertificatesAnswer))]
[JsonSerializable(typeof(AuditDeliveryResponse))]
[JsonSerializable(typeof(RetryPlanResponse))]
[JsonSerializable(typeof(AcknowledgementResponse))]
[JsonSerializable(typeof(RetryWorkerResponse))]
[JsonSerializable(typeof(DrillNotificationResponse))]
[JsonSerializable(typeof(HealthAlertResponse))]
[JsonSerializable(typeof(Page<Hook>))]
[JsonSerializable(typeof(SavedHook))]
[JsonSerializable(typeof(Page<HookDelivery>))]
[JsonSerializable(typeof(HookTrial))]
[JsonSerializable(typeof(Page<HeldBackAlert>))]
[JsonSerializable(typeof(DroppedAlerts))]
[JsonSerializable(typeof(InputFileAnswer))]
[JsonSerializable(typeof(FolderArchiveAnswer))]
[JsonSerializable(typeof(Page<KeptFileAnswer>))]
[JsonSerializable(typeof(CopyReceipt))]
[JsonSerializable(typeof(DownloadedFile))]
[JsonSerializable(typeof(Page<NotificationView>))]
[JsonSerializable(typeof(Page<CredentialLease>))]
[JsonSerializable(typeof(Page<BreakGlassItem>))]
[JsonSerializable(typeof(EmergencyLoginAnswer))]
[JsonSerializable(typeof(AgentTokenAnswer))]
[JsonSerializable(typeof(PersonNameList))]
[JsonSerializable(typeof(RetentionStatusView))]
[JsonSerializable(typeof(Page<RetentionPlanView>))]
[JsonSerializable(typeof(Page<RetentionHold>))]
[JsonSerializable(typeof(Page<RunbookSource>))]
[JsonSerializable(typeof(PushAnswer))]
[JsonSerializable(typeof(Page<Schedule>))]
[JsonSerializable(typeof(ScheduleRun))]
[JsonSerializable(typeof(ScheduleHistory))]
[JsonSerializable(typeof(SchedulePreview))]
[JsonSerializable(typeof(PreviewSheet))]
internal sealed partial class ApiJsonContext : JsonSerializerContext;
