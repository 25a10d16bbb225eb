using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>Treats every run and runbook as unrestricted.</summary>
internal sealed class OpenRunAudience : IRunAudience
{
    public Task<bool> CanViewAsync(TenantId tenant, SessionId session, IReadOnlyCollection<string> groups, CancellationToken cancellationToken) =>
        Task.FromResult(true);

    public Task<bool> CanViewRunbookAsync(
        TenantId tenant, string runbookId, IReadOnlyCollection<string> groups, CancellationToken cancellationToken) => Task.FromResult(true);
}
