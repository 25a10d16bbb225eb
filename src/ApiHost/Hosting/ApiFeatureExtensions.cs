using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Approvals;
using Cavra.Actors.ApiHost.Endpoints.Assurance;
using Cavra.Actors.ApiHost.Endpoints.Audit;
using Cavra.Actors.ApiHost.Endpoints.BreakGlass;
using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.ApiHost.Endpoints.Clouds;
using Cavra.Actors.ApiHost.Endpoints.Comments;
using Cavra.Actors.ApiHost.Endpoints.Credentials;
using Cavra.Actors.ApiHost.Endpoints.Databases;
using Cavra.Actors.ApiHost.Endpoints.Demo;
using Cavra.Actors.ApiHost.Endpoints.Evidence;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Hooks;
using Cavra.Actors.ApiHost.Endpoints.Hosts;
using Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;
using Cavra.Actors.ApiHost.Endpoints.Investigations;
using Cavra.Actors.ApiHost.Endpoints.Kubernetes;
using Cavra.Actors.ApiHost.Endpoints.Notifications;
using Cavra.Actors.ApiHost.Endpoints.OnCall;
using Cavra.Actors.ApiHost.Endpoints.Operations;
using Cavra.Actors.ApiHost.Endpoints.People;
using Cavra.Actors.ApiHost.Endpoints.Policy;
using Cavra.Actors.ApiHost.Endpoints.Proposals;
using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Endpoints.Runbooks;
using Cavra.Actors.ApiHost.Endpoints.Schedules;
using Cavra.Actors.ApiHost.Endpoints.SinglePerson;
using Cavra.Actors.ApiHost.Endpoints.Sources;
using Cavra.Actors.ApiHost.Endpoints.Statistics;
using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Endpoints.Teams;
using Cavra.Actors.ApiHost.Endpoints.Workers;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.ApiHost.Mcp;
using Cavra.Actors.ApiHost.Workers;
using Cavra.Actors.Application;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Silo.Retention;
using Cavra.Actors.Silo.Workers;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Registers and maps all API features. Each feature's folder defines the extension methods that are called here.</summary>
internal static class ApiFeatureExtensions
{
    /// <summary>Registers the services of all features.</summary>
    public static IServiceCollection AddApiFeatures(this IServiceCollection services) => services
        .AddApplicationServices()
        .AddSingleton<IdempotentRequestExecutor>()
        .AddSingleton<ConfirmationLinkService>()
        .AddAccountEndpoints()
        .AddAssuranceEndpoints()
        .AddDemoEndpoints()
        .AddEvidenceEndpoints()
        .AddHookEndpoints()
        .AddInvestigationEndpoints()
        .AddOperationsEndpoints()
        .AddProposalEndpoints()
        .AddSingleton(typeof(TargetFinder<>))
        .AddSingleton(typeof(TargetEndpoints<>))
        .AddTeamEndpoints()
        // These features have hosted services, which start in this order and stop in reverse order.
        .AddMcpEndpoints()
        .AddStatisticsEndpoints()
        .AddRetentionSweeper()
        .AddHealthEndpoints()
        .AddSessionEndpoints()
        .AddChangeEndpoints()
        .AddHostCaEndpoints()
        .AddCredentialEndpoints()
        .AddSingleton<IWorkerCertificateMonitor, CertificateExpiryMonitor>()
        .AddWorkerPortEndpoints()
        .AddHostedService<SampleRunbookStartupService>()
        .AddStepEngine();

    /// <summary>Maps the endpoints of all features.</summary>
    public static void MapApiEndpoints(this IEndpointRouteBuilder routes)
    {
        routes.MapHealthEndpoints();
        routes.MapSessionEndpoints();
        routes.MapChangeEndpoints();
        routes.MapDemoEndpoints();
        routes.MapArtifactEndpoints();
        routes.MapCommentEndpoints();
        routes.MapInvestigationEndpoints();
        routes.MapApprovalEndpoints();
        routes.MapWorkerEndpoints();
        routes.MapRunbookEndpoints();
        routes.MapCredentialEndpoints();
        routes.MapHostEndpoints();
        routes.MapKubeClusterEndpoints();
        routes.MapDatabaseEndpoints();
        routes.MapCloudEndpoints();
        routes.MapSourceEndpoints();
        routes.MapPeopleEndpoints();
        routes.MapHostCaEndpoints();
        routes.MapAccountEndpoints();
        routes.MapScheduleEndpoints();
        routes.MapHookEndpoints();
        routes.MapMcpEndpoints();
        routes.MapOperationsEndpoints();
        routes.MapAuditEndpoints();
        routes.MapEvidenceEndpoints();
        routes.MapNotificationEndpoints();
        routes.MapRetentionEndpoints();
        routes.MapBreakGlassEndpoints();
        routes.MapOnCallEndpoints();
        routes.MapConsoleSignIn();
        routes.MapStatisticsEndpoints();
        routes.MapPolicyEndpoints();
        routes.MapProposalEndpoints();
        routes.MapTeamEndpoints();
        routes.MapAssuranceEndpoints();
        routes.MapWorkerPortEndpoints();
        routes.MapDocumentEndpoints();
    }
}
