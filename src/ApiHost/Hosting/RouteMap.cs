using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Approvals;
using Cavra.Actors.ApiHost.Endpoints.Assurance;
using Cavra.Actors.ApiHost.Endpoints.Audit;
using Cavra.Actors.ApiHost.Endpoints.BreakGlass;
using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.ApiHost.Endpoints.Comments;
using Cavra.Actors.ApiHost.Endpoints.Credentials;
using Cavra.Actors.ApiHost.Endpoints.Demo;
using Cavra.Actors.ApiHost.Endpoints.Evidence;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Endpoints.Hooks;
using Cavra.Actors.ApiHost.Endpoints.Hosts;
using Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;
using Cavra.Actors.ApiHost.Endpoints.Investigations;
using Cavra.Actors.ApiHost.Endpoints.Notifications;
using Cavra.Actors.ApiHost.Endpoints.OnCall;
using Cavra.Actors.ApiHost.Endpoints.Operations;
using Cavra.Actors.ApiHost.Endpoints.People;
using Cavra.Actors.ApiHost.Endpoints.Policy;
using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Endpoints.Runbooks;
using Cavra.Actors.ApiHost.Endpoints.Schedules;
using Cavra.Actors.ApiHost.Endpoints.Sources;
using Cavra.Actors.ApiHost.Endpoints.Statistics;
using Cavra.Actors.ApiHost.Endpoints.Workers;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.ApiHost.Http.SignIn;
using Cavra.Actors.ApiHost.Mcp;
using Cavra.Actors.ApiHost.Workers;
using Cavra.Actors.ApiHost.Workers.Polling;
using Cavra.Actors.Application;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.SampleData;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Silo.Retention;
using Cavra.Actors.Silo.Workers;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Every group of routes, one line each, and what serves them.</summary>
internal static class RouteMap
{
    /// <summary>Registers the routes' handlers: one object each, made once, so that a request resolves nothing.</summary>
    public static IServiceCollection AddRoutes(this IServiceCollection services)
    {
        AccountRoutes.AddServices(services);
        ScheduleRoutes.AddServices(services);
        HookRoutes.AddServices(services);
        McpRoutes.AddServices(services);
        StatisticsRoutes.AddServices(services);
        services.AddSingleton<RetentionRoutes>().AddRetentionSweeper();
        return services.AddApplicationServices().AddHandlers();
    }

    private static IServiceCollection AddHandlers(this IServiceCollection services) => services
        .AddSingleton<ProcessMetrics>()
        .AddSingleton<IWorkerCertificateWatch, CertificateWatch>()
        .AddSingleton<InstallationGauges>()
        .AddHostedService(s => s.GetRequiredService<InstallationGauges>())
        .AddSingleton<HealthRoutes>()
        .AddSingleton<IdempotentRequests>()
        .AddSingleton<OwnSession>()
        .AddSingleton<CreateExecution>()
        .AddSingleton<PreviewExecution>()
        .AddSingleton<PolicyReview>()
        .AddSingleton<PolicyRoutes>()
        .AddSingleton<PolicyProposalRoutes>()
        .AddSingleton<PolicyTrialRoute>()
        .AddSingleton<SessionCommands>()
        .AddSingleton<ReadExecutions>()
        .AddSingleton<ReadEvents>()
        .AddSingleton<EventSockets>()
        .AddSingleton<SessionFeeds>()
        .AddHostedService(s => s.GetRequiredService<SessionFeeds>())
        .AddSingleton<ChangeReaders>()
        .AddHostedService(s => s.GetRequiredService<ChangeReaders>())
        .AddSingleton<ChangeRoutes>()
        .AddSingleton<MadeUpHistory>()
        .AddSingleton<HistoryRoutes>()
        .AddSingleton<ExecutionRoutes>()
        .AddSingleton<KeptFileRoutes>()
        .AddSingleton<CommentRoutes>()
        .AddSingleton<OwnInvestigation>()
        .AddSingleton<InvestigationRoutes>()
        .AddSingleton<CommandRoutes>()
        .AddSingleton<DraftRoute>()
        .AddSingleton<Inbox>()
        .AddSingleton<WorkerRoutes>()
        .AddSingleton<RunbookRoutes>()
        .AddSingleton<ProposalRoutes>()
        .AddSingleton<CredentialRoutes>()
        .AddSingleton<RekeyRoute>()
        .AddSingleton<HostRoutes>()
        .AddSingleton<SourceRoutes>()
        .AddSingleton<PeopleRoutes>()
        .AddSingleton<AccountRequestRoute>()
        .AddLoginCertificates()
        .AddSingleton<HostCaRoutes>()
        .AddCredentialLeases()
        .AddLeaseKeeper()
        .AddSingleton<AgentLeases>()
        .AddSingleton<FlagRoutes>()
        .AddSingleton<ClusterRoute>()
        .AddSingleton<DashboardCookie>()
        .AddSingleton<DashboardRoutes>()
        .AddSingleton<Backout>()
        .AddSingleton<AuditRoutes>()
        .AddSingleton<EvidenceBundle>()
        .AddSingleton<EvidenceRoutes>()
        .AddSingleton<EvidenceReport>()
        .AddSingleton<ChainRoute>()
        .AddSingleton<KeyRoutes>()
        .AddSingleton<NotificationRoutes>()
        .AddSingleton<BreakGlassRoutes>()
        .AddSingleton<OnCallRoute>()
        .AddSingleton<AssuranceEdge>()
        .AddSingleton<DrillRoutes>()
        .AddSingleton<AuditDeliveryRoutes>()
        .AddSingleton<WorkerHealthRoutes>()
        .AddSingleton<HandoffRoutes>()
        .AddSingleton<AgentClients>()
        .AddSingleton<Registrations>()
        .AddSingleton<CompleteStep>()
        .AddSingleton<AgentFiles>()
        .AddSingleton<SessionFiles>()
        .AddSingleton<AgentSockets>()
        .AddSingleton<PolledChannels>()
        .AddHostedService(s => s.GetRequiredService<PolledChannels>())
        .AddSingleton<AgentRoutes>()
        .AddHostedService<SampleRunbooks>()
        .AddEngine();

    /// <summary>Maps them all.</summary>
    public static void Map(WebApplication app)
    {
        var services = app.Services;
        services.GetRequiredService<HealthRoutes>().Map(app);
        services.GetRequiredService<ExecutionRoutes>().Map(app);
        services.GetRequiredService<ChangeRoutes>().Map(app);
        services.GetRequiredService<HistoryRoutes>().Map(app);
        services.GetRequiredService<KeptFileRoutes>().Map(app);
        services.GetRequiredService<CommentRoutes>().Map(app);
        services.GetRequiredService<InvestigationRoutes>().Map(app);
        services.GetRequiredService<CommandRoutes>().Map(app);
        services.GetRequiredService<DraftRoute>().Map(app);
        services.GetRequiredService<Inbox>().Map(app);
        services.GetRequiredService<WorkerRoutes>().Map(app);
        services.GetRequiredService<RunbookRoutes>().Map(app);
        services.GetRequiredService<ProposalRoutes>().Map(app);
        services.GetRequiredService<CredentialRoutes>().Map(app);
        services.GetRequiredService<RekeyRoute>().Map(app);
        services.GetRequiredService<HostRoutes>().Map(app);
        services.GetRequiredService<SourceRoutes>().Map(app);
        services.GetRequiredService<PeopleRoutes>().Map(app);
        services.GetRequiredService<AccountRequestRoute>().Map(app);
        services.GetRequiredService<HostCaRoutes>().Map(app);
        services.GetRequiredService<AccountRoutes>().Map(app);
        services.GetRequiredService<ScheduleRoutes>().Map(app);
        services.GetRequiredService<HookRoutes>().Map(app);
        services.GetRequiredService<McpRoutes>().Map(app);
        services.GetRequiredService<FlagRoutes>().Map(app);
        services.GetRequiredService<ClusterRoute>().Map(app);
        services.GetRequiredService<DashboardRoutes>().Map(app);
        services.GetRequiredService<Backout>().Map(app);
        services.GetRequiredService<AuditRoutes>().Map(app);
        services.GetRequiredService<EvidenceRoutes>().Map(app);
        services.GetRequiredService<ChainRoute>().Map(app);
        services.GetRequiredService<EvidenceReport>().Map(app);
        services.GetRequiredService<KeyRoutes>().Map(app);
        services.GetRequiredService<NotificationRoutes>().Map(app);
        services.GetRequiredService<RetentionRoutes>().Map(app);
        services.GetRequiredService<BreakGlassRoutes>().Map(app);
        services.GetRequiredService<OnCallRoute>().Map(app);
        services.GetRequiredService<SignInRoutes>().Map(app);
        StatisticsRoutes.Map(app);
        services.GetRequiredService<PolicyRoutes>().Map(app);
        services.GetRequiredService<PolicyProposalRoutes>().Map(app);
        services.GetRequiredService<PolicyTrialRoute>().Map(app);
        services.GetRequiredService<DrillRoutes>().Map(app);
        services.GetRequiredService<AuditDeliveryRoutes>().Map(app);
        services.GetRequiredService<WorkerHealthRoutes>().Map(app);
        services.GetRequiredService<HandoffRoutes>().Map(app);
        SaasRoutes.Map(app);
        services.GetRequiredService<AgentRoutes>().Map(app);
        DocumentRoutes.Map(app);
    }
}
