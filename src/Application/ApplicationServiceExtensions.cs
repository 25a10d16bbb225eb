using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Comments;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Removals;
using Cavra.Actors.Application.Retention;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.SampleData;
using Cavra.Actors.Application.Schedules;
using Cavra.Actors.Application.Teams;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Application;

/// <summary>Registers the services that API endpoints call.</summary>
public static class ApplicationServiceExtensions
{
    /// <summary>Registers the application services as singletons.</summary>
    public static IServiceCollection AddApplicationServices(this IServiceCollection services) => services
        .AddPolicyServices()
        .AddSingleton<BackoutService>()
        .AddSingleton<StoredChainVerifier>()
        .AddSingleton<CommentEditor>()
        .AddSingleton<CredentialEditor>()
        .AddSingleton<EvidenceExporter>()
        .AddSingleton<EvidenceReportBuilder>()
        .AddSingleton<AuditRunDescriber>()
        .AddSingleton<AuditControlChecker>()
        .AddSingleton<ApprovalInbox>()
        .AddSingleton<Sessions.RunSearch>()
        .AddSingleton<Sessions.LockTakeoverAuthorizer>()
        .AddSingleton<Workers.WorkerViewFilter>()
        .AddSingleton<CommandTargetLocator>()
        .AddSingleton<InvestigationService>()
        .AddSingleton<NotebookHistoryReader>()
        .AddSingleton<NotebookService>()
        .AddSingleton<RetentionService>()
        .AddSingleton<RunbookDraftWriter>()
        .AddSingleton<InvestigationRunFinder>()
        .AddSingleton<TimelineWriter>()
        .AddSingleton<RunbookBrowser>()
        .AddSingleton<SampleRunbookLoader>()
        .AddSingleton<AccessListService>()
        .AddSingleton<AccessExplainer>()
        .AddSingleton<HostAccessLister>()
        .AddSingleton<People.RunPeopleLister>()
        .AddSingleton<Notifications.ChannelTester>()
        .AddSingleton<Notifications.NotificationRedactor>()
        .AddSingleton<GrantOfferBuilder>()
        .AddSingleton<ScheduleBlockFinder>()
        .AddSingleton<ScheduleService>()
        .AddSingleton<DependentRunService>()
        .AddSingleton<ConfigurationDependentFinder>()
        .AddSingleton<AccountOwnerChecker>()
        .AddSingleton<GrantRequestService>()
        .AddSingleton<GrantVariantPlanner>()
        .AddSingleton<GrantService>()
        .AddSingleton<ApprovalWaitExplainer>()
        .AddSingleton<Databases.PreviewRowAuthorizer>()
        .AddSingleton<AgentTokenService>()
        .AddSingleton<DependentFinder>()
        .AddSingleton<Previews.RunPreviewService>()
        .AddSingleton<Previews.WorkerAcceptanceChecker>()
        .AddSingleton<RunbookReviewer>()
        .AddSingleton<Workers.WorkerCertificateIssuer>()
        .AddSingleton<VoteAuthorizer>();

    private static IServiceCollection AddPolicyServices(this IServiceCollection services) => services
        .AddSingleton<PolicyTextValidator>()
        .AddSingleton<PresetAdvisor>()
        .AddSingleton<PolicyPresetService>()
        .AddSingleton<PolicyTrialRunner>()
        .AddSingleton<PolicySuggestionService>();
}
