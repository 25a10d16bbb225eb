using Cavra.Actors.Identity;

namespace Cavra.Actors.Notifications;

/// <summary>Decides whether the members of some groups may see a run or runbook. Anyone may see an unrestricted one, even without groups.</summary>
public interface IRunAudience
{
    Task<bool> CanViewAsync(TenantId tenant, SessionId session, IReadOnlyCollection<string> groups, CancellationToken cancellationToken);

    Task<bool> CanViewRunbookAsync(TenantId tenant, string runbookId, IReadOnlyCollection<string> groups, CancellationToken cancellationToken);
}
