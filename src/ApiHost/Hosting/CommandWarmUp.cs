using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Investigations;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Loads the code, connections and streams that an ad hoc command needs. It stores no run and reaches no worker.</summary>
internal sealed class CommandWarmUp(
    IGrainFactory grains, ISessionJournal journal, ISessionReader reader, InvestigationService investigations,
    IInvestigationStore store, ICredentialStore credentials, LoginSharingPolicy loginSharing, SessionFeedService feeds,
    Domain.Sessions.SessionOptions options, TimeProvider time)
{
    /// <summary>Returns the rehearsed run.</summary>
    public async Task<SessionView> RunAsync(CancellationToken cancellationToken)
    {
        var (view, commit) = new SessionRehearsal(options, time).Run();
        var head = new SessionHead(view.SessionId, view.TenantId, view.Environment, view.SandboxProfile, view.LastEventSeq, Ended: false);
        ApiResponseWriter.SerializeToUtf8Bytes(view);
        SerializedSessionEvent.FromStoredEvent(commit.Events[0], head);
        _ = WireJson.Options.GetTypeInfo(typeof(SessionPlan));
        _ = WireJson.Options.GetTypeInfo(typeof(Investigation));
        _ = WireJson.Options.GetTypeInfo(typeof(NotebookProgress));

        await journal.AppendCommitAsync(commit);
        await investigations.ListJoinedAsync(SessionRehearsal.Actor, "", null, cancellationToken);
        await store.FindOpenByTicketAsync(head.TenantId, view.TicketId, cancellationToken);
        await credentials.FindByIdAsync(head.TenantId, SampleReadPlanner.Name, cancellationToken);
        await loginSharing.CanShareLoginsAsync(new() { Tenant = head.TenantId, ParentId = head.SessionId, Requester = view.RequestedBy });
        await grains.GetGrain<IFeatureFlags>("all").IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, head.TenantId);
        await reader.ReadEventsAsync(head.TenantId, head.SessionId, 0, 1, cancellationToken);
        await using var feed = await feeds.AcquireFeedAsync(head);
        var request = new PlanRequest
        {
            Actor = SessionRehearsal.Actor,
            TicketId = GeneratedTicket.Prefix,
            IsTicketGenerated = true,
            EnvironmentProfile = default,
            DerivesProfile = true,
            Environment = view.Environment,
            Command = SampleReadPlanner.Command,
        };
        // The host is unknown, so planning ends before it could consult an external policy engine or change record.
        await grains.PlanSessionAsync(request, cancellationToken);
        return view;
    }
}
