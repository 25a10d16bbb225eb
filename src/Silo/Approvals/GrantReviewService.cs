using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Grants;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Approvals;

/// <summary>Reviews standing approvals, so that owners learn of a change or an expiry before the next run has to wait.</summary>
internal sealed partial class GrantReviewService(
    IServiceProvider services, ServerListeningSignal listening, TimeProvider time, ILogger<GrantReviewService> log)
    : PeriodicService(TimeSpan.FromMinutes(5), time)
{
    /// <inheritdoc/>
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        // The stores exist only once the database is open.
        foreach (var tenant in await services.GetRequiredService<IGrantStore>().ListTenantsAsync(Time.GetUtcNow(), cancellationToken))
            await services.GetRequiredService<StandingGrantReviewer>().ReviewTenantAsync(tenant, cancellationToken);
    }

    /// <inheritdoc/>
    protected override Task WaitUntilReadyAsync(CancellationToken cancellationToken) => listening.WhenListening.WaitAsync(cancellationToken);

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure) => LogReviewFailed(error);

    [LoggerMessage(3790, LogLevel.Warning, "Could not review the standing approvals; will retry")]
    private partial void LogReviewFailed(Exception error);
}
