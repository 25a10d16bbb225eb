using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.People;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage.People;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Subjects;

/// <summary>Ends what a removed person or service account still has after a crash, a restore or a change to the configured directory.</summary>
internal sealed partial class RemovedSubjectSweeper(
    IServiceProvider services, SiloSettings settings, IRegistryDirectory<BuiltInUser> users, IRemovedSubjects removals,
    ServerListeningSignal listening, TimeProvider time, ILogger<RemovedSubjectSweeper> log) : PeriodicService(TimeSpan.FromSeconds(20), time)
{
    /// <inheritdoc/>
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        // The stores exist only once the database is open.
        var runs = await services.GetRequiredService<IActiveRunReader>().ListAsync(cancellationToken);
        var withUsers = await services.GetRequiredService<BuiltInUserStore>().GetRevisionsAsync(cancellationToken);
        var tenants = withUsers.Keys.Where(tenant => users.GetItems(tenant).Values.Any(user => user.State == UserState.Disabled))
            .Union(settings.DisabledSubjects.Select(subject => subject.Tenant))
            .Union(runs.Where(HasRemovedRequester).Select(run => run.Tenant));
        foreach (var tenant in tenants)
            await services.GetRequiredService<AccessRevoker>().RevokeAsync(new(Actor.ForSystem(tenant), null), cancellationToken);
    }

    /// <inheritdoc/>
    protected override Task WaitUntilReadyAsync(CancellationToken cancellationToken) => listening.WhenListening.WaitAsync(cancellationToken);

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure)
    {
        if (isFirstFailure) LogSweepFailed(error);
    }

    private bool HasRemovedRequester(ActiveRun run) => removals.DescribeRemoval(run.Tenant, run.RequestedBy, run.RequestedByOwner) is not null;

    [LoggerMessage(3890, LogLevel.Warning, "Could not end the requests, tokens and grants of disabled users; will retry")]
    private partial void LogSweepFailed(Exception error);
}
